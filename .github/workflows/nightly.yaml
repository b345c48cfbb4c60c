# Runs every step of .ci/long as a job of its own, and scans for newly published
# vulnerabilities.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          names=$(.ci/long --list | jq --raw-input . | jq --slurp --compact-output .)
          echo "names=$names" >>"$GITHUB_OUTPUT"

  long:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60 # 45 for the step, and 15 for tools and cold caches
    container:
      image: golang:1.27.5-bookworm # tools/simdet patches this version of Go
      options: --privileged --init --shm-size 8g # see ci.yaml
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/long "$STEP"
        env:
          STEP: ${{ matrix.step }}
          # Each step has its own runner here, so the budgets can be larger.
          EDGEREEL_FUZZ_SECONDS: 900
          EDGEREEL_SIM_SECONDS: 1200

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: go tool -modfile=tools/go.mod govulncheck ./...
        env:
          GOFLAGS: -buildvcs=false
