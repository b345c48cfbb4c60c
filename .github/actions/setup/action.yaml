name: Set up
description: Installs what .ci/run and .ci/long expect to find in a golang Debian container.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get -qq update
        apt-get -qq install --yes bzip2 procps python3 zstd
    - uses: actions/setup-node@v4
      with:
        node-version: 20
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - uses: actions/cache@v4
      with:
        path: |
          /go/pkg/mod
          ~/.cache/go-build
          ~/.cache/golangci-lint
        key: go-${{ github.job }}-${{ hashFiles('go.sum', 'tools/go.sum') }}
        restore-keys: go-
