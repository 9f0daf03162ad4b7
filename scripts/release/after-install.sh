#!/bin/sh
# dpkg and rpm run this after an installation or an upgrade. It starts and restarts nothing: the nodes of a registry
# must be restarted one by one.
set -e
directories='@DIRECTORIES@'
if ! getent passwd dcann >/dev/null; then
  getent group dcann >/dev/null || groupadd --system dcann
  useradd --system --gid dcann --home-dir / --no-create-home --shell /usr/sbin/nologin --comment DCANN dcann
fi
for directory in $directories; do
  [ -e "$directory" ] || install -d -o dcann -g dcann -m 0700 "$directory"
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  if systemctl is-active --quiet 'dcann*.service'; then
    echo 'dcann: its servers run the old program until you restart them: see /usr/share/doc/dcann/docs/upgrading.md'
  fi
fi
