# Runs tools/test --ci for each pull request and each push to main. Most of the parts that --all adds run once a week.
name: checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        options: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '["--ci"]' ||
          '["--part lint", "--part release", "--part seeds", "--part model", "--part upgrades", "--part thorough",
          "--part mutants", "--part asan"]') }}
    runs-on: ubuntu-latest
    container:
      image: docker.io/library/debian:12
      # The tests create network namespaces and mount file systems. They also kill processes, which an init process has to reap.
      options: --init --privileged
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build the previous release, and others read the files of earlier commits.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v4
        with:
          path: ~/.cache
          key: checks ${{ matrix.options }} ${{ github.sha }}
          restore-keys: checks ${{ matrix.options }}
      - run: tools/toolchain --tests && tools/setup
      - run: tools/test ${{ matrix.options }}
