#!/usr/bin/env bash
# A small Debian that boots with systemd, and has no network but its own loopback. It needs root, debootstrap and
# systemd-nspawn. This machine needs no running systemd.
#
#   machine.sh make DIR [PACKAGE,...]   downloads the system, unless DIR exists
#   machine.sh run DIR COMMAND...       boots it, runs the command in its /root, and powers it off
#
# With PEERS="NAME...", run also boots DIR-NAME for each name. A bridge in the first machine connects them, and leads nowhere else.
# Its link NAME is that peer's cable. The first machine has the address 1.2.3.10, and the peers have the following ones.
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

# cgroups NUMBER prints a machine's cgroup in each hierarchy that systemd manages. It is below this process's, whose limits stay in force.
cgroups() {
  local top
  if top=$(findmnt -fno TARGET -t cgroup2); then echo "$top$(sed -n 's/^0:://p' /proc/self/cgroup)/dcann-machine-$$-$1"; fi
  if top=$(findmnt -fno TARGET -t cgroup -O name=systemd); then
    echo "$top$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)/dcann-machine-$$-$1"
  fi
}

# boot NUMBER
boot() {
  local group
  for group in $(cgroups "$1"); do
    mkdir -p "$group" # a killed run leaves it
    echo $BASHPID >"$group/cgroup.procs"
  done
  exec systemd-nspawn --quiet --boot --directory "${dirs[$1]}" --machine "dcann-$$-$1" --register=no --keep-unit --private-network \
    --console=read-only --resolv-conf=off --timezone=off --link-journal=no
}

init_of() { pgrep -P "${nspawns[$1]}" -x systemd; }

# inside NUMBER COMMAND...
inside() {
  local init
  init=$(init_of "$1") &&
    nsenter --target "$init" --all env -i --chdir /root HOME=/root LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"
}

# power_on DIR boots one more machine, and waits for it.
power_on() {
  local number=${#dirs[@]} end=$((SECONDS + 120))
  dirs+=("$1")
  boot "$number" >"$1.console" 2>&1 </dev/null &
  nspawns+=($!)
  until inside "$number" systemctl is-active --quiet basic.target 2>/dev/null; do
    if ! kill -0 "${nspawns[number]}" 2>/dev/null || [ $SECONDS -gt $end ]; then
      echo "$1 did not boot: $(cat "$1.console")" >&2
      exit 1
    fi
    sleep 0.2
  done
}

power_off() {
  local number group
  kill "${nspawns[@]}" 2>/dev/null || true
  wait
  for number in "${!dirs[@]}"; do
    for group in $(cgroups "$number"); do [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} +; done
  done
}

give_address() {
  inside "$1" ip address add "1.2.3.$((10 + $1))/24" dev lan
  inside "$1" ip link set lan up
}

connect_peers() {
  local name number=0
  inside 0 ip link add lan address 02:00:00:00:00:10 type bridge
  give_address 0
  for name in $PEERS; do
    power_on "$dir-$name"
    number=$((number + 1))
    nsenter --target "$(init_of 0)" --net ip link add "$name" type veth peer name lan netns "$(init_of $number)"
    inside 0 ip link set "$name" master lan up
    give_address $number
  done
}

case $1 in
  make) make_system "${3:-}" ;;
  run)
    dirs=() nspawns=()
    trap power_off EXIT
    power_on "$dir"
    [ -z "${PEERS:-}" ] || connect_peers
    inside 0 "${@:3}"
    ;;
  *) echo 'expected make or run' >&2 && exit 2 ;;
esac
