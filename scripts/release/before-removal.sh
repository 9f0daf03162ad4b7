#!/bin/sh
# dpkg says "remove" and rpm says "0" if this is no upgrade.
set -e
units='@BACKUP_UNITS@ @UNITS@'
case $1 in remove | 0) ;; *) exit 0 ;; esac
command -v systemctl >/dev/null || exit 0
for unit in $units; do
  own=/etc/systemd/system/$unit # the operator's, which may run another program
  [ ! -e "$own" ] || grep -q '^ExecStart="\{0,1\}/usr/bin/dcann[" ]' "$own" || continue
  [ ! -d /run/systemd/system ] || systemctl stop "$unit" || true
  systemctl --quiet --no-reload disable "$unit" || true
done
