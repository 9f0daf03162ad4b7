#!/usr/bin/env bash
# Makes the release of this commit for linux/amd64, makes it again elsewhere and compares, then installs it in each way.
# It needs root, age, minio, lintian, skopeo, umoci, man, systemd-nspawn, and two systems that machine.sh has made. The second has
# caddy, prometheus, openssh-server and iproute2 too.
#
#   check.sh SYSTEM FIRST-DAY-SYSTEM
#   check.sh --first-day FIRST-DAY-SYSTEM    makes the release once, and types only docs/guides/first-day.md
#   check.sh --running FIRST-DAY-SYSTEM      the same for docs/running.md
set -euo pipefail
# The mounts and the machines end with this script, also after SIGKILL.
[ $$ = 1 ] || exec unshare --mount --pid --fork --kill-child --mount-proc "$0" "$@"
[[ $1 = --first-day || $1 = --running ]] || system=$(realpath -e "$1")
first_day=$(realpath -e "$2")
cd "$(dirname "$0")/../.."
previous=$(tail -n 1 scripts/released/commits)
work=$(mktemp -d)
mount -t tmpfs tmpfs "$work" # under 2 GB
trap 'wait; umount --lazy "$work"; rmdir "$work"' EXIT

# overlay LAYER[:LAYER] DIR gives DIR the files of a system without copying them. What is written goes to DIR.changes.
overlay() {
  mkdir "$2"{,.changes,.work}
  mount -t overlay -o "lowerdir=$1,upperdir=$2.changes,workdir=$2.work" overlay "$2"
}

prepare_servers() {
  overlay "$first_day" "$work/prepared"
  cp -r "$work/other clone/docs" scripts/release/{blocks,check-backups,check-first-day,check-running}.sh "$work/prepared/root/"
  scripts/release/machine.sh run "$work/prepared" ./check-first-day.sh prepare
  umount "$work/prepared"
}

# on_new_servers NAME COMMAND... boots a laptop and three servers, and runs the command on the laptop.
on_new_servers() {
  local host
  for host in "$work/$1"{,-n1,-n2,-n3}; do overlay "$work/prepared.changes:$first_day" "$host"; done
  cp -r "$work/first" "$work/$1/root/"
  PEERS='n1 n2 n3' scripts/release/machine.sh run "$work/$1" "${@:2}"

  for host in "$work/$1"{,-n1,-n2,-n3}; do
    umount "$host"
    rm -rf "$host"{,.changes,.work}
  done
}

check_running() {
  echo '-- running a registry'
  on_new_servers registry ./check-running.sh
}

check_first_day() {
  echo '-- the first day'
  on_new_servers country ./check-first-day.sh first_day
}

scripts/release.sh --out "$work/first" linux/amd64
git clone --quiet . "$work/other clone"
prepare_servers
case $1 in
  --first-day)
    check_first_day
    exit
    ;;
  --running)
    check_running
    exit
    ;;
esac

lintian --allow-root --fail-on error "$work"/first/*.deb >"$work/lintian" 2>&1 &
lintian=$!

echo '-- the same from another path, at another time, with other settings'
mkdir "$work/temporary"
(
  umask 077
  TMPDIR=$work/temporary TZ=Pacific/Chatham GOAMD64=v3 CGO_ENABLED=1 GOFLAGS=-tags=chaos \
    "$work/other clone/scripts/release.sh" --out "$work/second" linux/amd64 >/dev/null
)
diff "$work/first/SHA256SUMS" "$work/second/SHA256SUMS"

echo '-- the previous release and a later version'
git clone --quiet --no-checkout . "$work/earlier clone"
git -C "$work/earlier clone" checkout --quiet "$previous"
"$work/earlier clone/scripts/release.sh" --out "$work/earlier" linux/amd64 >/dev/null
scripts/release.sh --out "$work/later" --version v1.999.0 linux/amd64 >/dev/null

# The mounts and all processes end with this command, also if it fails.
unshare --mount --net --pid --fork --kill-child --mount-proc \
  scripts/release/check-install.sh "$work/first" "$work/typed" "$work/other clone"

# on_new_machine FORMAT STEP... boots one machine for each step of check-packages.sh.
on_new_machine() {
  local step machine=$work/machine
  overlay "$system" "$machine"
  cp -r "$work"/{earlier,first,later} "$work/other clone/docs" scripts/release/{blocks,check-backups,check-packages}.sh "$machine/root/"
  cp "$(command -v age)" "$(command -v age-keygen)" "$(command -v minio)" "$machine/usr/bin/"
  for step in "${@:2}"; do scripts/release/machine.sh run "$machine" ./check-packages.sh "$step" "$1"; done
  cat "$machine/root/typed" >>"$work/typed"
  umount "$machine"
  rm -rf "$machine"{,.changes,.work}
}

# Beside the checks on three servers, since all mostly wait.
for format in deb rpm; do
  on_new_machine $format new
  on_new_machine $format upgraded rebooted
done &
packages=$!

check_running
check_first_day

wait $packages

echo '-- lintian'
wait $lintian || { cat "$work/lintian" && false; }

# Each block of the pages was typed.
[ "$(sort -u "$work/typed" | wc -l)" = "$(cat "$work/other clone"/docs/{installing,reference/units}.md | grep -c '^```sh$')" ]
echo 'all ways to install work'
