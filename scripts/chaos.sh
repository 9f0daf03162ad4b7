#!/usr/bin/env bash
# Runs a registry of three nodes and a read replica as real processes. While clients write and read, it
# injects faults as real machines have them. Then it checks what the clients saw. See scripts/chaos.sh -h.
set -euo pipefail
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$repository"
bin=$(mktemp -d "${TMPDIR:-/tmp}/dcann-chaos-bin.XXXXXX")
child=''
# Pass a signal on to the harness, which then stops its processes. Remove its binary only after it has ended.
trap 'rm -rf "$bin"' EXIT
trap '[ -z "$child" ] || kill -TERM "$child" 2>/dev/null || true' INT TERM
go build -o "$bin/chaos" ./scripts/e2e/chaos
"$bin/chaos" "$@" &
child=$!
code=0
wait "$child" || code=$?
while kill -0 "$child" 2>/dev/null; do # a signal ends only the wait: wait for the harness again
  code=0
  wait "$child" || code=$?
done
exit "$code"
