#!/bin/sh
# dpkg and rpm run this after an installation or an upgrade. It starts and restarts nothing: the nodes of a registry
# must be restarted one by one.
set -e
users='@USERS@'
directories='@DIRECTORIES@' # each is USER:MODE:PATH

for user in $users; do
  getent group "$user" >/dev/null || groupadd --system "$user"
  getent passwd "$user" >/dev/null ||
    useradd --system --gid "$user" --home-dir / --no-create-home --shell /usr/sbin/nologin --comment DCANN "$user"
done
for directory in $directories; do
  IFS=: read -r user mode path <<END
$directory
END
  [ -e "$path" ] || install -d -o "$user" -g "$user" -m "$mode" "$path"
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  if systemctl is-active --quiet 'dcann*.service'; then
    echo 'dcann: its servers run the old program until you restart them: see /usr/share/doc/dcann/docs/upgrading.md'
  fi
fi
