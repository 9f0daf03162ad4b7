#!/bin/sh
# dpkg and rpm run this after an installation or an upgrade. It starts and restarts nothing: the nodes of a registry
# must be restarted one by one.
set -e
users='@USERS@'
directories='@DIRECTORIES@' # each is USER:MODE:PATH

# The first releases had only the user dcann, who owns their files. So their servers keep that user, by the package's
# systemd generator. The node's user is made last, so an interrupted first installation does not look like an upgrade.
# An operator may have made users for the servers of those releases, but they had no connector.
shared=/etc/dcann/shared-user
if getent passwd dcann >/dev/null && ! getent passwd dcann-connector >/dev/null; then
  echo "$users" | tr ' ' '\n' >$shared
  chmod 0644 $shared
  echo 'dcann: its servers keep the user dcann. To give each its own, see /usr/share/doc/dcann/docs/reference/older-releases.md'
fi
for user in $users; do
  getent group "$user" >/dev/null || groupadd --system "$user"
  getent passwd "$user" >/dev/null ||
    useradd --system --gid "$user" --home-dir / --no-create-home --shell /usr/sbin/nologin --comment DCANN "$user"
done
for directory in $directories; do
  IFS=: read -r user mode path <<END
$directory
END
  if grep -qsx "$user" $shared; then user=dcann; fi
  [ -e "$path" ] || install -d -o "$user" -g "$user" -m "$mode" "$path"
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  if systemctl is-active --quiet 'dcann*.service'; then
    echo 'dcann: its servers run the old program until you restart them: see /usr/share/doc/dcann/docs/upgrading.md'
  fi
fi
