name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  nightly:
    uses: ./.github/workflows/nightly.yml

  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        debian: [12, 13]
        include:
          - debian: 12
            products: package archive
          - debian: 13
            products: package image
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      image: debian:${{ matrix.debian }}
      # Buildah creates namespaces.
      options: --privileged --init
    steps:
      - name: Install git
        run: |
          apt-get update -q
          apt-get install -qy --no-install-recommends ca-certificates git
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: .github/release/build ${{ matrix.products }}
      - uses: actions/upload-artifact@v6
        with:
          name: debian-${{ matrix.debian }}-${{ runner.arch }}
          path: build/downloads
          if-no-files-found: error
          overwrite: true
          retention-days: 7

  publish:
    needs: [ci, nightly, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      # This gives the versions of gh and Buildah that the test uses.
      image: debian:12
      options: --privileged
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - uses: actions/download-artifact@v7
        with:
          pattern: debian-*
          path: build/downloads
          merge-multiple: true
      - run: .github/release/pack
      - run: .github/release/publish
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ghcr.io
