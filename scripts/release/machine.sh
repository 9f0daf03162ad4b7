#!/usr/bin/env bash
# A small Debian that boots with systemd, and has no network but its own loopback. It needs root, debootstrap and
# systemd-nspawn. This machine needs no running systemd.
#
#   machine.sh make DIR [PACKAGE,...]   downloads the system, unless DIR exists
#   machine.sh run DIR COMMAND...       boots it, runs the command in its /root, and powers it off
set -euo pipefail
dir=$(realpath -m "$2")

make_system() {
  [ ! -e "$dir" ] || return 0
  rm -rf --one-file-system "$dir.partial"
  mkdir -p "$dir.partial"
  unshare --mount debootstrap --variant=minbase \
    "--include=systemd,systemd-sysv,ca-certificates,curl,man-db,procps,rpm${1:+,$1}" bookworm "$dir.partial" >/dev/null
  rm -f "$dir.partial"/var/cache/apt/archives/*.deb
  rm -f "$dir.partial"/var/lib/man-db/auto-update # the index of manual pages takes long
  echo '127.0.0.1 localhost' >"$dir.partial/etc/hosts"
  mv "$dir.partial" "$dir"
}

# cgroups prints a new cgroup in each hierarchy that systemd manages. It is below this process's, whose limits stay in force.
cgroups() {
  local top
  if top=$(findmnt -fno TARGET -t cgroup2); then echo "$top$(sed -n 's/^0:://p' /proc/self/cgroup)/dcann-machine-$$"; fi
  if top=$(findmnt -fno TARGET -t cgroup -O name=systemd); then
    echo "$top$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)/dcann-machine-$$"
  fi
}

boot() {
  local group
  for group in $(cgroups); do
    mkdir "$group"
    echo $BASHPID >"$group/cgroup.procs"
  done
  exec systemd-nspawn --quiet --boot --directory "$dir" --machine "dcann-$$" --register=no --keep-unit --private-network \
    --console=read-only --resolv-conf=off --timezone=off --link-journal=no
}

inside() {
  local init
  init=$(pgrep -P "$nspawn" -x systemd) &&
    nsenter --target "$init" --all env -i --chdir /root HOME=/root LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"
}

power_off() {
  local group
  { kill "$nspawn" && wait "$nspawn"; } 2>/dev/null || true
  for group in $(cgroups); do [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} +; done
}

case $1 in
  make) make_system "${3:-}" ;;
  run)
    boot >"$dir.console" 2>&1 </dev/null &
    nspawn=$!
    trap power_off EXIT
    until inside systemctl is-active --quiet basic.target 2>/dev/null; do
      if ! kill -0 $nspawn 2>/dev/null || [ $SECONDS -gt 120 ]; then
        echo "$dir did not boot: $(cat "$dir.console")" >&2
        exit 1
      fi
      sleep 0.2
    done
    inside "${@:3}"
    ;;
  *) echo 'expected make or run' >&2 && exit 2 ;;
esac
