#!/bin/bash
# systemctl VERB [FLAG...] UNIT... The node is a child of the test, which starts and stops it on request.
set -euo pipefail
verb=$1
shift
block=true

for word in "$@"; do
  case $verb:$word in
    enable:--now) verb=start ;;
    disable:--now) verb=stop ;;
    *:--no-block) block=false ;;
    *:dcann) curl -sS --fail-with-body --unix-socket "$SERVER/systemd.sock" "http://localhost/$verb?block=$block" ;;
    start:dcann-backup.service) runuser -u dcann -- dcann backup --config /etc/dcann/node.yaml ;;
    *:dcann-backup.timer | *:dcann-changes.timer) ;;         # the tests make their backups themselves
    try-restart:dcann-* | start:dcann-gate-backup.service) ;; # these servers run only a node
    is-enabled:dcann-audit) exit 1 ;;
    *)
      echo "systemctl: the test cannot $verb $word" >&2
      exit 1
      ;;
  esac
done
