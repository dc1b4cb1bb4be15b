# The parts of test/check.sh --full that CI leaves out. The release workflow calls this one, so it passes before every release.
# `timing` needs an idle machine, which a hosted runner is not. `containers` starts a Docker engine, which needs a file system
# other than the overlay of a job's container, so TMPDIR is a volume.
name: Nightly

on:
  schedule:
    - cron: '23 1 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.parts }}
    strategy:
      fail-fast: false
      matrix:
        parts:
          - tidy
          - slow
          - asan fuzz
          - tsan
          - sim
          - mutations
          - soak
          - scenarios
          - matrix optimized
          - bench package
          - clients
          - compatibility
          - containers
          - kubernetes
          - arm64
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: debian:12
      # As in ci.yml.
      options: --privileged --init --shm-size 1g --sysctl net.ipv6.conf.all.disable_ipv6=0 --volume /var/tmp
    env:
      CI: 'true'
      CCACHE_DIR: /var/cache/ci/ccache
      XDG_CACHE_HOME: /var/cache/ci
      LANG: C.UTF-8
      TMPDIR: /var/tmp
    steps:
      - name: Install git
        run: |
          apt-get update -q
          apt-get install -qy --no-install-recommends ca-certificates git zstd
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          # The linters and the upgrade tests need the history.
          fetch-depth: 0
          persist-credentials: false
      # It only reads the cache of CI, which the builds of these jobs would displace.
      - uses: actions/cache/restore@v5
        with:
          path: /var/cache/ci
          key: ci-${{ github.sha }}
          restore-keys: ci-
      - uses: ./.github/actions/toolchain
      - run: test/check.sh ${{ matrix.parts }}
      # The logs have the command that repeats each failed suite or seed.
      - if: failure() || cancelled() # as at the time limit
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.parts }}-${{ github.run_attempt }}
          path: build/check
