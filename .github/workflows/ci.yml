# This workflow has never run: only actionlint has checked it. See .ci/README.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
    inputs:
      suites:
        description: Arguments of .ci/run, such as full, or the names of suites
        default: full

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The suites need root on Debian, and create namespaces, mounts and loop devices.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
      volumes:
        - /tmp # the container's own files are on overlayfs, where the container engines of the tests cannot keep their layers
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false

      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - name: Let root use the runner's checkout
        run: chown -R root:root "$GITHUB_WORKSPACE" "$HOME"

      - name: Run the suites
        env:
          SUITES: ${{ inputs.suites }}
        run: |
          read -ra suites <<<"$SUITES"
          .ci/run "${suites[@]}"

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod

      - name: Run the README's demo
        run: CGO_ENABLED=0 go run ./cmd/dcann demo --once

      - name: Run the README's tests
        run: CGO_ENABLED=0 go test ./... -timeout 45m # a slow runner can exceed the default of ten minutes for a package
