# This workflow has never run: only actionlint has checked it. See .ci/README.md.
name: govulncheck

on:
  schedule:
    - cron: '23 5 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        module: ['.', scripts/release]
    env:
      CGO_ENABLED: '0' # as in a release
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      # go.mod names the oldest Go that works, whose standard library lacks later fixes.
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          check-latest: true

      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
        working-directory: ${{ matrix.module }}
