name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      # The linters of Debian 12 define the style.
      image: debian:12
      # The tests create namespaces, mount file systems, leave orphans to init, run a browser, and listen on ::1.
      options: --privileged --init --shm-size 1g --sysctl net.ipv6.conf.all.disable_ipv6=0
    env:
      CCACHE_DIR: /var/cache/ci/ccache
      CCACHE_MAXSIZE: 2G
      XDG_CACHE_HOME: /var/cache/ci
      LANG: C.UTF-8
    steps:
      - name: Install git
        run: |
          apt-get update -q
          apt-get install -qy --no-install-recommends ca-certificates git zstd
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          # The linters find new code in the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: /var/cache/ci
          key: ci-${{ github.sha }}
          restore-keys: ci-
      - uses: ./.github/actions/toolchain
      - run: .ci/run
      - if: failure() || cancelled() # as at the time limit
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ github.run_attempt }}
          path: build/check
