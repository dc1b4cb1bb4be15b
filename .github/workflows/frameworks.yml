# Celery, kombu and Django can break the Python client without any commit here.
name: Newest frameworks

on:
  schedule:
    - cron: '17 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.versions }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - versions: releases
            flags: ''
          - versions: pre-releases
            flags: --pre
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --init
    env:
      LANG: C.UTF-8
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
      - name: Build
        id: build
        run: |
          deploy/install --for clients deploy/packages.txt test/packages.txt
          deploy/build dev burrow
      - run: test/frameworks/celery_test.py --full --newest ${{ matrix.flags }}
      - if: ${{ !cancelled() && steps.build.outcome == 'success' }}
        run: test/frameworks/django_test.py ${{ matrix.flags }}
