#!/usr/bin/env bash
# Types the commands of docs/running.md for three servers, and checks the registry. check.sh runs it on the laptop, whose /root has the
# release first. The machines are new ones of the system that check-first-day.sh has prepared.
set -Eeuo pipefail
[[ $(systemd-detect-virt --container) = systemd-nspawn && -d /root/docs ]] ||
  { echo 'run scripts/release/check.sh instead' >&2 && exit 2; }
exec 3>&2
trap '{ echo "failed in line $LINENO: $BASH_COMMAND"; tail -n 30 /run/printed
  on n1 journalctl --no-pager -n 30 -u "dcann*" -u caddy; } >&3' ERR
page=/root/docs/running.md typed=/root/typed-running
# shellcheck source=scripts/release/blocks.sh
. /root/blocks.sh
export DEBIAN_FRONTEND=noninteractive

# on SERVER COMMAND...
on() { ssh -n "root@$1.fr.example" "${@:2}"; }

eventually() {
  local end=$((SECONDS + 240))
  until "$@" >/run/printed 2>&1; do
    [ $SECONDS -lt $end ] || return 1
    sleep 1
  done
}

# survives repeats the page's cluster status, as a reader does who asks too early.
survives() {
  block 'Look up a passport' 1 >/dev/null
  grep -q '^survives the loss of any one machine: yes' /run/printed
}

type_page() {
  block 'Prepare the machines'
  block 'Founding a registry'
  eventually survives

  block 'Look up a passport' 2
  grep -q 'kind  *passport, active' /run/printed
  grep -q 'proved  *record and complete history' /run/printed

  block 'Back it up'
  grep -q '^backup of country fr, .*, verified$' /run/printed

  [ "$(sort -u $typed | wc -l)" = "$(sed -n '/^## Three servers$/,$p' $page | grep -c '^```sh$')" ]
}

# check_server SERVER compares a server with the page's table of files, and runs its minute's backup.
check_server() {
  on "$1" ls /etc/dcann/{node.yaml,checkpoint-key.pem,cert.pem,key.pem,ca.pem} /var/lib/dcann/admin.sock >/run/printed 2>&1
  [ "$(on "$1" "stat -c '%U %a' /etc/dcann/*key.pem" | sort -u)" = 'dcann 600' ]
  on "$1" '! test -e /etc/dcann/accreditation.pem && ! test -e /etc/dcann/ca-key.pem'

  [ "$(on "$1" systemctl is-active dcann-{backup,changes}.timer | sort -u)" = active ]
  eventually on "$1" systemctl start dcann-changes.service
  on "$1" "ls /var/backups/dcann/registry-fr-$1-*.backup.age" >/run/printed 2>&1
}

# check_loss pulls the cable of the leader. The other two servers must take a write, and prove it.
check_loss() {
  local -x DCANN_REGISTRY=https://n2.fr.example,https://n3.fr.example DCANN_RETRY=2m
  local second
  eventually on n2 dcann cluster transfer --config /etc/dcann/node.yaml --to n1
  ip link set n1 down

  dcann key new --out second.pem >/run/printed 2>&1
  second=$(dcann passport create --rotation second.pem 2>/run/printed)
  eventually dcann resolve --trust D/trust.txt "$second"
  grep -q 'proved  *record and complete history' /run/printed
}

for server in n1 n2 n3; do eventually on $server true; done
cd /root/first
type_page </dev/null

echo '-- the servers'
for server in n1 n2 n3; do check_server $server; done
eventually curl -sSf https://n3.fr.example/readyz
grep -q 'no witness is configured' /run/printed

echo '-- without n1'
check_loss
echo "three servers run a registry, after $SECONDS s"
