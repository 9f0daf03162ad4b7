#!/usr/bin/env bash
# Runs a registry of three nodes, and measures an honest client: first alone, then beside thousands of hostile
# clients. See scripts/hostile.sh -h.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec go run ./scripts/e2e/hostile "$@"
