# Runs the tests for each push and pull request. For a tag vVERSION it also publishes the image, the archives and the Debian
# packages, each for amd64 and arm64. The repository variable IMAGE_REGISTRY has to name the host of GitHub's container registry.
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
      image: docker.io/library/debian:${{ matrix.debian }}
      # The tests kill processes, which an init process has to reap.
      options: --init
    steps:
      # Without git the next step would download the files, and some tests need a repository.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/toolchain --tests && tools/setup
      - run: tools/test

  version:
    if: startsWith(github.ref, 'refs/tags/v')
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag names the version of the programs
        run: |
          version=$(sed -n 's/^#define BELLWETHER_VERSION_[A-Z]* //p' include/bellwether/version.hpp | paste -sd .)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "::error::The tag has to be v$version, as in version.hpp."; exit 1; }
      - name: Check that the image has a registry
        if: vars.IMAGE_REGISTRY == ''
        run: |
          echo "::error::Set the repository variable IMAGE_REGISTRY to the host of GitHub's container registry."
          exit 1

  archives:
    needs: version
    runs-on: ubuntu-latest
    container:
      # The programs need the glibc that they were built with, or a newer one.
      image: docker.io/library/debian:12
      # The test of the image creates namespaces and mounts file systems.
      options: --init --privileged
    steps:
      # The programs name their commit only if they are built in a repository.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/toolchain --arm64 && tools/setup --all
      - run: tools/archive --arch amd64
      - run: tools/archive --arch arm64
      - run: packaging/try-archive build/archives/*.tar.gz
      - run: BELLWETHER_ARCHIVES=build/archives python3 tests/cluster/run.py --exactly Image
      - uses: actions/upload-artifact@v7
        with:
          name: release-archives
          path: build/archives
          if-no-files-found: error

  packages:
    needs: version
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: docker.io/library/debian:12
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates dpkg-dev file git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/toolchain && tools/setup
      - run: tools/package build/packages
      - run: apt-get install --yes ./build/packages/*.deb
      - run: tools/demo --bin /usr/bin --rounds 3 --interval 1
      - uses: actions/upload-artifact@v7
        with:
          name: release-packages-${{ runner.arch }}
          path: build/packages/*.deb
          if-no-files-found: error

  publish:
    needs: [test, archives, packages]
    runs-on: ubuntu-latest
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v8
        with:
          pattern: release-*
          merge-multiple: true
          path: build/downloads
      # The image is assembled from the archives, so no compiler runs under emulation.
      - uses: docker/setup-qemu-action@v4
        with:
          platforms: arm64
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ${{ vars.IMAGE_REGISTRY }}
          username: ${{ github.actor }}
          password: ${{ github.token }}
      # This action lowercases the name, and adds the tag `latest`.
      - uses: docker/metadata-action@v6
        id: image
        with:
          images: ${{ vars.IMAGE_REGISTRY }}/${{ github.repository }}
          tags: type=semver,pattern={{version}}
      - uses: docker/build-push-action@v7
        with:
          context: build/downloads
          file: deploy/Dockerfile
          platforms: linux/amd64,linux/arm64
          tags: ${{ steps.image.outputs.tags }}
          labels: ${{ steps.image.outputs.labels }}
          push: true
      - name: Publish the release
        working-directory: build/downloads
        run: |
          sha256sum -- *.deb *.tar.gz >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --title "$GITHUB_REF_NAME" \
            --notes "The container image is $IMAGE. The Debian packages are for Debian 12." ./*
        env:
          GH_TOKEN: ${{ github.token }}
          IMAGE: ${{ fromJSON(steps.image.outputs.json).tags[0] }}
