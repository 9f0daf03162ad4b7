#!/usr/bin/env bash
# Stands in for ssh, also under rsync. It runs the command here, as this user, with the host's files in $TEST_HOSTS/NAME.
set -euo pipefail
[ "$1" != -l ] || shift 2
host=${1#root@}
root=$TEST_HOSTS/${host%.fr.example}
cd "$root"

command=$(sed -E "s,runuser -u [a-z-]+ -- ,,; s,^install -o [a-z-]+,install,
  s, (/etc/dcann|/var/lib/dcann|/var/backups|/var/tmp/rehearsal), $root\1,g" <<<"${*:2}")
exec bash -c "$command"
