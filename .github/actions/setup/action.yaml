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
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - uses: actions/cache@v6
      with:
        path: |
          /go/pkg/mod
          ~/.cache/go-build
          ~/.cache/golangci-lint
          ~/.cache/edgereel-test
        # A key is saved only once, so without the commit the cache would never follow the source.
        key: go-${{ github.job }}-${{ github.sha }}
        restore-keys: |
          go-${{ github.job }}-
          go-
