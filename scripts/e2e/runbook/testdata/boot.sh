#!/bin/bash
# Gives new namespaces the user and the directories of a server with the package, and then runs the server's proxy.
# The working directory holds the server's files.
set -euo pipefail
readonly uid=$1

mkdir -p overlay/dcann etc lib backups
cp "$WORKSPACE/hosts" overlay/
printf 'root:x:0:0::/:/bin/sh\ndcann:x:%s:%s::/:/usr/sbin/nologin\n' "$uid" "$uid" >overlay/passwd
printf 'root:x:0:\ndcann:x:%s:\n' "$uid" >overlay/group
mkdir -m 700 home
mkdir -m 1777 tmp

mount -t overlay -o "lowerdir=$PWD/overlay:/etc" overlay /etc
mount --bind etc /etc/dcann
mount --bind lib /var/lib
mount --bind backups /var/backups
mount --bind tmp /var/tmp
install -d -o dcann -g dcann -m 700 /var/lib/dcann /var/lib/dcann-founded /var/backups/dcann
ip link set lo up

echo $$ >pid
exec haproxy -db -f "$WORKSPACE/proxy.cfg"
