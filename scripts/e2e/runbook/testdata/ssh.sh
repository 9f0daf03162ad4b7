#!/bin/bash
# ssh root@NAME.fr.example COMMAND. As with the real ssh, the server's shell parses the command again, in root's home.
set -euo pipefail
[[ $1 =~ ^root@([a-z0-9]+)\.fr\.example$ ]]
export SERVER=$WORKSPACE/servers/${BASH_REMATCH[1]}
shift

exec nsenter --target "$(<"$SERVER/pid")" --mount --net \
  env --chdir "$SERVER/home" PATH="$SERVER/bin:/usr/sbin:/usr/bin:/sbin:/bin" bash -c "$*"
