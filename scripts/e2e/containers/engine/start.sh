#!/usr/bin/env bash
# Starts a container engine, and runs a command beside it. sandbox_test.go runs this as the first process of new namespaces, so
# everything ends with the command. The network has no way out.
#
#   start.sh podman|kubernetes DIR RELEASE COMMAND...
#
# DIR is an empty directory for all that is written. RELEASE has the files of scripts/release.sh for this machine.
set -euo pipefail
if [ $$ != 1 ]; then
  echo 'start.sh mounts over /etc and /var, so it runs only in the namespaces of the suite containers' >&2
  exit 2
fi
engine=$1
state=$2
release=$3
here=$(dirname "$(realpath "$0")")

# The engines get private copies of the directories that they write to, and cannot write the kernel's shared settings.
isolate() {
  local dir
  mount --make-rprivate /
  mount -t proc proc /proc

  for dir in /etc /usr/share; do
    mkdir -p "$state/upper$dir" "$state/work$dir"
    mount -t overlay -o "lowerdir=$dir,upperdir=$state/upper$dir,workdir=$state/work$dir" overlay "$dir"
  done
  for dir in /run /srv /dev/shm /var/{cache,lib,log,tmp}; do
    mkdir -p "$state$dir"
    mount --bind "$state$dir" "$dir"
  done

  for dir in /proc/sys/*; do
    [ "$dir" = /proc/sys/net ] || mount --bind --read-only "$dir" "$dir" # each network namespace has its own
  done
  findmnt --submounts --list --noheadings --output TARGET /sys | xargs -n 1 mount -o remount,bind,ro
  mount --make-rshared / # for the volumes of containers

  ip link set lo up
  hostname sandbox
  rm -f /etc/hosts /etc/resolv.conf # they may be links
  echo '127.0.0.1 localhost sandbox' >/etc/hosts
  echo 'nameserver 127.0.0.1' >/etc/resolv.conf
}

# daemon COMMAND... runs a server until the sandbox ends.
daemon() { "$@" >"/var/log/$1.log" 2>&1 </dev/null & }

# await COMMAND... repeats a command until it succeeds.
await() {
  local deadline=$((SECONDS + 480))
  until "$@" >/var/log/await.log 2>&1; do
    if ((SECONDS > deadline)); then
      echo "gave up on: $*" >&2
      tail -n 15 /var/log/*.log >&2
      exit 1
    fi
    sleep 1
  done
}

# The containers reach this address through their gateway. bucket_test.go has it too, and the keys.
start_minio() {
  ip address add 10.74.0.1/32 dev lo
  MINIO_ROOT_USER=operator MINIO_ROOT_PASSWORD=only-for-this-test MINIO_BROWSER=off MINIO_UPDATE=off \
    daemon minio server --address 10.74.0.1:9000 /srv/minio
  await curl -sf http://10.74.0.1:9000/minio/health/cluster
}

isolate
cp -r "$here" /run/engine
mkdir "$state/home"
export HOME=$state/home PATH=/run/engine/bin:$PATH
install-release "$release"
start_minio

# shellcheck disable=SC1090 # both files are checked by themselves
. "$here/$engine.sh"
load_image "$release"/dcann_*.oci.tar VERSION # the manual's placeholders
load_image "$release"/dcann_*.oci.tar NEXT

export -p >/run/engine/environment
exec catatonit -- "${@:4}"
