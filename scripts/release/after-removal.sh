#!/bin/sh
# The users, their data, the backups and the files in /etc/dcann stay, also after a purge: they may be the only copy of a registry.
set -e
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
