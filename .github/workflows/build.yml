# Runs the tests for each push and pull request. For a tag it also makes the archives, and attaches them to a draft release.
name: build

on: [push, pull_request]

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        debian: ["12", "13"]
    runs-on: ubuntu-latest
    container:
      image: debian:${{ matrix.debian }}
      # The tests kill processes, which an init process has to reap.
      options: --init
    steps:
      # Without git the next step would download the files, and some tests need a repository.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: tools/test

  archives:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-latest
    # The programs need the glibc that they were built with, or a newer one.
    container: debian:12
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - run: tools/setup
      - run: apt-get install --yes --no-install-recommends ca-certificates crossbuild-essential-arm64 dpkg-dev gh nasm qemu-user
      - run: tools/archive --arch amd64
      - run: tools/archive --arch arm64
      - run: packaging/try-archive build/archives/*.tar.gz
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --title "$GITHUB_REF_NAME" --notes "" build/archives/*
        env:
          GH_TOKEN: ${{ github.token }}
