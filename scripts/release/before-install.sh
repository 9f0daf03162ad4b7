#!/bin/sh
# dpkg and rpm run this before they unpack the package. It refuses while servers have files of the user dcann, because each
# server's unit has a user of its own, who could not open them.
set -e
[ "${1:-}" != abort-upgrade ] || exit 0
users='@USERS@'
list=/etc/dcann/shared-user

# Packages before 0.8.0 had only the user dcann, and no such list. The steps below need the other users.
if ! getent passwd dcann-connector >/dev/null && [ ! -e $list ]; then
  for user in $users; do
    [ "$user" != dcann ] || continue
    [ "$(stat -L -c %U "/var/lib/$user" 2>/dev/null)" = dcann ] || continue
    getent group "$user" >/dev/null || groupadd --system "$user"
    getent passwd "$user" >/dev/null ||
      useradd --system --gid "$user" --home-dir / --no-create-home --shell /usr/sbin/nologin --comment DCANN "$user"
    mkdir -p /etc/dcann
    echo "$user" >>$list
  done
fi

servers=$(grep -soE '^dcann-[a-z]+' $list | paste -sd ' ')
[ -n "$servers" ] || exit 0

cat >&2 <<END
dcann: not installed, because $list lists servers whose files belong to the user dcann.
This release runs each server as its own user. Hand their directories over with these commands, which stop those servers:

  for server in $servers; do
    ! systemctl is-active --quiet \$server || systemctl stop \$server
    find /var/lib /var/backups -maxdepth 1 -name "\$server*" -exec chown -RH \$server: {} +
  done
  rm $list

Also give each server its settings and keys in /etc/dcann, and any other directory that it writes to.
Then install the package again, and start the servers. See "From one user to several" in docs/reference/older-data.md.
END
exit 1
