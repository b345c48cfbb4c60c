# Runs .ci/run on every push and pull request. On a tag such as v1.2.0, it then builds
# the release and attaches it to a draft, which a maintainer publishes.
name: CI

on:
  push:
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # allows for cold caches
    container:
      image: golang:1.27-bookworm
      # The tests create network namespaces and mounts, and need an init that reaps
      # the processes that they kill.
      options: --privileged --init --shm-size 8g
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility checks need the source of the latest release
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/run
      # .ci/run skips its scan without a local database, but a release must be scanned.
      - if: startsWith(github.ref, 'refs/tags/v')
        run: go tool -modfile=tools/go.mod govulncheck ./...
        env:
          GOFLAGS: -buildvcs=false

  build-release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: checks
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container: golang:1.27-bookworm
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: deploy/release.sh "${GITHUB_REF_NAME#v}"
      - run: deploy/sbom.sh "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          if-no-files-found: error

  draft-release:
    needs: build-release
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
