name: Toolchain
description: Puts micromamba, and the tools of deploy/toolchain, on the PATH of a job in a Debian container

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        apt-get update -q
        apt-get install -qy --no-install-recommends bzip2 ca-certificates
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - shell: bash
      run: |
        deploy/toolchain /opt/burrow-tools
        echo /opt/burrow-tools/bin >>"$GITHUB_PATH"
