#!/usr/bin/env bash
# Types the commands of docs/installing.md and docs/reference/units.md for the deb or the rpm under a real systemd. check.sh runs it
# in a machine of machine.sh, whose /root has the docs and three releases: earlier (the previous one), first (this commit) and later.
#
#   check-packages.sh new|upgraded|rebooted deb|rpm
set -Eeuo pipefail
[[ $(systemd-detect-virt --container) = systemd-nspawn && -d /root/earlier ]] ||
  { echo 'run scripts/release/check.sh instead' >&2 && exit 2; }
exec 3>&2
trap '{ echo "failed in line $LINENO (${FUNCNAME[*]:-} from ${BASH_LINENO[*]}): $BASH_COMMAND"; tail -n 20 /run/printed
  journalctl --no-pager -n 30 -u "dcann*"; } >&3' ERR
format=$2 page=/root/both-pages typed=/root/typed
cat /root/docs/{installing,reference/units}.md >$page
# shellcheck source=scripts/release/blocks.sh
. /root/blocks.sh
# shellcheck source=scripts/release/check-backups.sh
. /root/check-backups.sh
export DEBIAN_FRONTEND=noninteractive
running=(dcann dcann-gate dcann-wallet dcann-witness dcann-resolver)

# On Debian, rpm knows of no installed package.
rpm() { command rpm --nodeps "$@"; }

# install_from RELEASE installs it, or upgrades to it.
install_from() {
  cd "/root/$1"
  if [ "$format" = deb ]; then block 'Debian and Ubuntu'; else block 'Fedora and RHEL'; fi
  is_version "$(version_in .)"
  cd /root
}

eventually() {
  local end=$((SECONDS + 120))
  until "$@" >/run/printed 2>&1; do
    [ $SECONDS -lt $end ] || return 1
    sleep 0.2
  done
}

pid() { systemctl show --value -p MainPID "$1"; }

runs_as() { [ "$(stat -c %U "/proc/$(pid "$1")")" = "$2" ]; }

# all_work waits until each server is ready, and the registry and the resolver know the passport.
all_work() {
  local address
  for address in 7400/readyz 7410/livez 7431/readyz 7440/readyz {7400,7420}"/1.0/identifiers/$(cat /root/alice)"; do
    eventually curl -sSf "http://localhost:$address"
  done
  expect "$(systemctl is-active "${running[@]}" | sort -u)" active
}

# within UNIT COMMAND... runs a command with the mounts, the user, the groups and the capability of a running server.
within() {
  local process caps=-all
  process=$(pid "$1")
  field() { sed -n "s/^$1:\s*//p" "/proc/$process/status" | xargs | tr ' ' ,; }
  [ $((0x$(field CapAmb))) = 0 ] || caps=+net_bind_service
  nsenter --target "$process" --mount setpriv --reuid "$(field Uid | cut -d, -f1)" --regid "$(field Gid | cut -d, -f1)" \
    --groups "$(field Groups)" --inh-caps $caps --ambient-caps $caps "${@:2}" >/dev/null 2>&1
}

# reach UNIT prints which secrets a server can read, and whether it can call the node's socket.
reach() {
  local found=() what
  for what in checkpoint-key=/etc/dcann/checkpoint-key.pem node-key=/etc/dcann/key.pem gate-key=/etc/dcann/gate-sign.pem \
    "witness-key=$witness_key" gate-store=/var/lib/dcann-gate/LOCK "resolver-store=$resolver_data/LOCK" \
    "node-root=/proc/$(pid dcann)/root/etc/dcann/checkpoint-key.pem"; do
    if within "$1" head -c 1 "${what#*=}"; then found+=("${what%=*}"); fi
  done
  if within "$1" curl --unix-socket /var/lib/dcann/admin.sock http://node/; then found+=(socket); fi
  echo "${found[*]}"
}

expect() { [ "$1" = "$2" ] || { echo "got \"$1\", expected \"$2\"" >&3 && false; }; }

check_isolated() {
  expect "$(reach dcann)" 'checkpoint-key node-key node-root socket'
  expect "$(reach dcann-gate)" 'gate-key gate-store'
  expect "$(reach dcann-witness)" witness-key
  expect "$(reach dcann-resolver)" resolver-store
  expect "$(reach dcann-wallet)" ''
}

check_kill() {
  local unit killed=()
  echo '-- kill -9'
  for unit in "${running[@]}"; do killed+=("$(pid "$unit")"); done
  kill -9 "${killed[@]}"
  for unit in "${killed[@]}"; do eventually test ! -e "/proc/$unit"; done
  all_work
}

# start_servers registers a passport and a provider, and starts a gate, a wallet's host and a resolver. The
# resolver has a printed unit.
start_servers() {
  local name provider shared=$'trust: trust.txt\nregistry: http://127.0.0.1:7400'
  for name in alice.pem provider.pem /etc/dcann/gate-sign.pem; do dcann key new --out $name; done
  dcann --retry 2m passport create --rotation alice.pem >alice
  provider=$(dcann org create --rotation provider.pem --sign-key /etc/dcann/gate-sign.pem --name Vault --role provider \
    --endpoint http://localhost:7430/)
  dcann org status --accreditation-key D/accreditation.pem --status active "$provider"
  printf '%s\n' "$shared" 'data: /var/lib/dcann-gate' "provider: $provider" 'sign-key: gate-sign.pem' 'http: 127.0.0.1:7430' \
    'monitor: 127.0.0.1:7431' 'refresh: 1s' 'min-free: 32MiB' >/etc/dcann/gate.yaml
  printf '%s\n' "$shared" 'data: /var/lib/dcann-wallet' 'listen: 127.0.0.1:7440' >/etc/dcann/wallet.yaml
  printf '%s\n' "$shared" "data: $resolver_data" 'listen: 127.0.0.1:7420' >/etc/dcann/resolver.yaml
  chown dcann-gate /etc/dcann/gate-sign.pem
  dcann resolver systemd-unit --config /etc/dcann/resolver.yaml >/etc/systemd/system/dcann-resolver.service
  sed -n 's/^#   \(install .*\)/\1/p' /etc/systemd/system/dcann-resolver.service | sh
  systemctl enable --now dcann-gate dcann-wallet dcann-resolver
} >/run/printed 2>&1

# check_files looks at what a new installation has.
check_files() {
  local unit name example
  for unit in /usr/lib/systemd/system/dcann*.service; do
    name=$(basename "$unit" .service)
    if [[ $name = *-rehearsal ]]; then
      expect "$(systemctl show --value -p UnitFileState "$name.timer")" disabled
      continue
    fi
    if [[ $name = *-backup || $name = *-changes || $name = *-journal ]]; then
      expect "$(stat -c '%U %a' "/var/backups/${name%-*}")" "${name%-*} 700"
      continue
    fi
    grep -qF "| \`$name\`" "$page"
    expect "$(grep ^User= "$unit") $(stat -c '%U %G %a' "/var/lib/$name")" "User=$name $name $name 700"
    example=$(sed -n 's,^EnvironmentFile=/etc/dcann/,/usr/share/dcann/examples/,p' "$unit")
    bash -c ". ${example:-/dev/null} && $(sed -n 's/^ExecStart=//p' "$unit") --help" >/dev/null # all its flags exist
  done
  expect "$(stat -c '%U %a' /var/lib/dcann-zone-public)" 'dcann-zone 755'
  expect "$(systemd-analyze verify /usr/lib/systemd/system/dcann*.{service,timer} 2>&1 || echo failed)" ''
  diff -r -x examples /root/docs/deploy /usr/share/dcann
  check_manual /usr
  [ "$format" = deb ] || rpm --verify dcann
}

# timers_are ENABLED ACTIVE
timers_are() {
  local timer
  for timer in dcann{,-gate,-connector}-backup.timer dcann-{changes,gate-journal}.timer; do
    expect "$(systemctl show --value -p UnitFileState "$timer") $(systemctl show --value -p ActiveState "$timer")" "$1 $2"
  done
}

start_connector() {
  dcann connector init --dir C --trust /etc/dcann/trust.txt --name Shop --url http://localhost:7480 \
    --redirect-uri http://localhost:7480/back
  sed -i 's,^data: .*,data: /var/lib/dcann-connector,' C/connector.yaml
  install -o dcann-connector -m 0600 C/{connector.yaml,sign.pem,app.*} /etc/dcann/
  systemctl start dcann-connector
} >/run/printed 2>&1

# lose_data SERVER
lose_data() {
  systemctl stop "$1"
  find "/var/lib/$1" -mindepth 1 -delete
}

check_backups() {
  local server recipient
  start_connector
  eventually curl -sSf -o /root/connector-keys http://localhost:7480/keys
  dcann gate place add --config /etc/dcann/gate.yaml "$(cat alice)" notes accounts/1 >/run/printed 2>&1
  age-keygen -o backup-key.txt 2>/run/printed
  # shellcheck disable=SC2034 # the page reads it
  recipient=$(age-keygen -y backup-key.txt)

  timers_are disabled inactive
  block Backups
  systemctl stop dcann-{changes,gate-journal}.timer # the next checks count files
  for server in dcann{,-gate,-connector}; do
    fire_timer "$server"
    systemctl stop "$server-backup.timer" # the check may run at four in the morning
    check_retention "$server"
    check_full_disk "$server"
  done

  check_rehearsals # before the restores, after which a gate needs its former journal for an hour
  check_restores
  check_other_directory
  check_bucket
  systemctl start dcann{,-gate,-connector}-backup.timer dcann-{changes,gate-journal}.timer
}

# check_restores starts each kind of server from its encrypted backup.
check_restores() {
  echo '-- restores'
  install -d -o dcann /srv/restored
  printf '%s\n' 'country: xz' 'data: /srv/restored' 'http: 127.0.0.1:7408' >/srv/restored.yaml
  check_minute_timer dcann changes
  check_minute_timer dcann-gate journal
  check_restore dcann dcann restore --config /srv/restored.yaml --trust /etc/dcann/trust.txt --changes /var/backups/dcann
  grep -q 'replayed' /run/printed
  dcann serve --config /srv/restored.yaml 2>/run/restored.log &
  eventually curl -sSf "http://127.0.0.1:7408/1.0/identifiers/$(cat alice)"
  kill $!
  wait $!

  cp -p /var/lib/dcann-gate/revocations /srv/journal
  lose_data dcann-gate
  check_restore dcann-gate dcann gate restore --config /etc/dcann/gate.yaml --replay /srv/journal
  systemctl start dcann-gate
  eventually dcann gate place list --config /etc/dcann/gate.yaml
  grep -q accounts/1 /run/printed

  lose_data dcann-connector
  check_restore dcann-connector dcann connector restore --config /etc/dcann/connector.yaml
  grep -q "restored the .*$(sed -n 's/^company: //p' /etc/dcann/connector.yaml)" /run/printed
  systemctl start dcann-connector
  eventually curl -sSf http://localhost:7480/keys
  grep -q '"kid"' /run/printed
  expect "$(grep -ho '"kid": *"[^"]*"' /run/printed /root/connector-keys | sort | uniq -d)" '' # a restore makes new login keys
  all_work
}

# check_default_backups makes backups without any settings. No other server can read them.
check_default_backups() {
  local file
  timers_are disabled inactive
  back_up dcann
  systemctl start dcann-changes.service
  back_up dcann-gate
  systemctl start dcann-gate-journal.service
  expect "$(stat -c %U /var/backups/dcann/* | sort -u) $(stat -c %U /var/backups/dcann-gate/* | sort -u)" 'dcann dcann-gate'

  for file in /var/backups/dcann{,-gate}/*; do
    [[ $file = *journal* ]] || dcann backup show "$file" >/run/printed 2>&1
    expect "$(within dcann-wallet head -c 1 "$file" || echo hidden)" hidden
  done
}

check_removal() {
  if [ "$format" = deb ]; then block Remove; else block Remove 2; fi
  expect "$(systemctl list-units --no-legend --state active 'dcann*')" ''
  rm /etc/systemd/system/dcann-resolver.service
  expect "$(find /usr/bin /usr/share/doc /usr/lib/systemd /etc/systemd -name 'dcann*')" ''
  ls /etc/dcann/checkpoint-key.pem /var/lib/dcann/* /var/lib/dcann-gate/* /var/backups/dcann/* >/dev/null
}

# check_unit compares the node's packaged unit with a generated one. The packaged one allows for the shutdown delay of
# production settings, which the page's trial on loopback does not have.
check_unit() {
  local ignored='^#|Description|RequiresMounts|Capabilit|InaccessiblePaths'
  cp /etc/dcann/node.yaml /run/node.yaml
  grep '^shutdown-delay:' /usr/share/dcann/examples/node.yaml >>/etc/dcann/node.yaml

  diff <(dcann systemd-unit --config /etc/dcann/node.yaml | grep -vE "$ignored") \
    <(grep -vE "$ignored" /usr/lib/systemd/system/dcann.service)
  cat /run/node.yaml >/etc/dcann/node.yaml
}

new() {
  local unit
  install_from first
  check_files
  block 'Run a server'
  check_unit
  systemctl reload dcann
  block Users
  start_servers
  all_work
  check_isolated
  check_backups
  if [ "$format" = deb ]; then cd later && block Upgrade; else install_from later && systemctl restart dcann; fi
  is_version v1.999.0
  timers_are enabled active
  expect "$(readlink "/proc/$(pid dcann)/exe")" /usr/bin/dcann # not the deleted one
  expect "$(systemctl is-enabled "${running[@]}" | sort -u)" enabled
  check_kill
  for unit in "${running[@]}"; do runs_as "$unit" "$unit"; done
  check_removal
}

# check_shared_user gives the gate's files to the node's user, as packages before 0.8.0 left them. The package must refuse until
# the operator has taken the manual's steps.
check_shared_user() {
  echo '-- a shared user'
  systemctl stop dcann-gate
  chown -R dcann: /var/{lib,backups}/dcann-gate /etc/dcann/gate-sign.pem
  printf '%s\n' dcann-gate dcann >/etc/dcann/shared-user

  if [ "$format" = deb ]; then
    expect "$(dpkg -i first/dcann_*.deb >/run/printed 2>&1 || echo refused)" refused
  else
    expect "$(rpm --upgrade first/dcann_*.rpm >/run/printed 2>&1 || echo refused)" refused
  fi
  grep -q 'for server in dcann-gate; do' /run/printed
  is_version "$(version_in earlier)"

  page=/root/docs/reference/older-data.md typed=/dev/null block 'From one user to several'
  all_work
}

upgraded() {
  local unit before
  install_from earlier
  block 'Run a server'
  block Users
  start_servers
  all_work
  check_shared_user

  before=$(pid dcann)
  install_from first
  expect "$(pid dcann)" "$before"
  check_kill
  for unit in "${running[@]}"; do runs_as "$unit" "$unit"; done
  check_default_backups
}

# The machine of upgraded has booted again.
rebooted() {
  all_work
  check_isolated
  check_removal
}

witness_key=/etc/dcann/witness.pem resolver_data=/srv/resolver
umask 022
echo "== $format, $1"
case $1 in
  new) new ;;
  upgraded) upgraded ;;
  rebooted) rebooted ;;
esac
