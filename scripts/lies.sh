#!/usr/bin/env bash
# Runs a registry whose operator cheats in one way after the other, and shows who notices, when, and with what
# evidence. See scripts/lies.sh -h.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
go build -C "$(dirname "${BASH_SOURCE[0]}")/.." -o "$dir" ./cmd/dcann ./scripts/e2e/lies
"$dir/lies" -dcann "$dir/dcann" "$@"
