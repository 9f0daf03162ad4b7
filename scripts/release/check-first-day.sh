#!/usr/bin/env bash
# Types the commands of docs/guides/first-day.md on a laptop and three servers, each a machine of machine.sh, and checks the country.
# There is no internet, so Debian's packages are installed beforehand.
#
#   check-first-day.sh prepare      on the system of which check.sh then makes the four machines
#   check-first-day.sh first_day    on the laptop, whose /root has the release first; it calls the other steps through ssh
set -Eeuo pipefail
[[ $(systemd-detect-virt --container) = systemd-nspawn && -d /root/docs ]] ||
  { echo 'run scripts/release/check.sh instead' >&2 && exit 2; }
exec 3>&2
trap '{ echo "failed in line $LINENO: $BASH_COMMAND"; tail -n 30 /run/printed
  journalctl --no-pager -n 60 -u "dcann*" -u caddy; } >&3' ERR
page=/root/docs/guides/first-day.md typed=/root/typed-first-day
# shellcheck source=scripts/release/blocks.sh
. /root/blocks.sh
# shellcheck source=scripts/release/check-backups.sh
. /root/check-backups.sh
export DEBIAN_FRONTEND=noninteractive

# prepare gives the machines what the page asks for. Their addresses count as public, and exist only between them.
prepare() {
  printf '1.2.3.11 %s.fr.example\n' n1 zone witness vault wallet >>/etc/hosts
  printf '%s\n' '1.2.3.12 n2.fr.example' '1.2.3.13 n3.fr.example apps.fr.example' >>/etc/hosts
  : >/etc/apt/sources.list
  mkdir -p /media/{anna,ben,cleo} /root/.ssh
  ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
  cp /root/.ssh/{id_ed25519.pub,authorized_keys}
  echo "*.fr.example $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts

  # No public authority can be reached. Caddy signs with one that this machine trusts, and all else stays as the page has it.
  local authority=/usr/local/share/ca-certificates/test.crt
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -days 30 -keyout /etc/caddy/test.key -out $authority
  chown caddy /etc/caddy/test.key
  update-ca-certificates
  printf '%s\n' local_certs skip_install_trust 'pki {' 'ca local {' 'root {' "cert $authority" 'key /etc/caddy/test.key' '}' '}' '}' \
    >/etc/caddy/test.options
  mkdir /etc/systemd/system/caddy.service.d
  printf '%s\n' '[Service]' "ExecStartPre=+sed -i '/admin off/r /etc/caddy/test.options' /etc/caddy/Caddyfile" \
    >/etc/systemd/system/caddy.service.d/test.conf

  # The page asks Prometheus soon after its restart, which would not wait until it answers.
  mkdir /etc/systemd/system/prometheus.service.d
  printf '%s\n' '[Service]' 'TimeoutStartSec=5min' \
    'ExecStartPost=+curl -sSf --retry 240 --retry-delay 1 --retry-all-errors http://127.0.0.1:9090/-/ready' \
    >/etc/systemd/system/prometheus.service.d/test.conf
} >/run/printed 2>&1

# on SERVER COMMAND...
on() { ssh -n "root@$1.fr.example" "${@:2}"; }

# One slow write of the node keeps DcannDiskSlow pending for five minutes, and is_quiet needs another.
eventually() {
  local end=$((SECONDS + 480))
  until "$@" >/run/printed 2>&1; do
    [ $SECONDS -lt $end ] || return 1
    sleep 1
  done
}

query() { promtool query instant http://127.0.0.1:9090 "$1"; }

# is EXPRESSION VALUE
is() { [[ $(query "$1" | tee /dev/stderr) == "{} => $2 @"* ]]; }

# On a busy machine, nodes pause and leaders change.
alerts='alertname!="DcannLeaderChanges"'

# is_quiet reports whether no alert was pending or firing in the last minute.
is_quiet() { query 'count_over_time(ALERTS[1m])' && is "absent(count_over_time(ALERTS{$alerts}[1m]))" 1; }

check_holder() {
  local passport invitation
  export DCANN_WALLET=/root/holder
  eventually on n1 dcann health http://127.0.0.1:7431
  passport=$(dcann wallet init --sheet /root/sheet.txt 2>/run/printed)
  invitation=$(on n1 dcann gate invite --config /etc/dcann/gate.yaml 2>/run/printed)
  echo '{"shoes":38}' >size.json
  # The gate is ready before it has seen its accreditation.
  # shellcheck disable=SC2154 # the page sets provider
  eventually dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$provider" --invitation "$invitation" --yes
  {
    dcann vault put purchases size.json
    dcann vault get purchases/size.json | cmp - size.json
    DCANN_WALLET=/root/stranger dcann resolve "$passport" | grep 'cosigned by the quorum "zone"'
    on n2 curl -sSf "http://127.0.0.1:7420/v1/records/$passport"
    curl -sSf "https://wallet.fr.example/v1/records/$passport"
    curl -sSf https://wallet.fr.example/ | grep -i '<html'
    curl -sSf https://witness.fr.example/readyz
  } >/run/printed 2>&1
}

# check_keys holds the page's tables against a server. Its argument matches the keys that the server must have.
check_keys() {
  grep -E "^($1)" <<END | diff - <(cd /etc/dcann && grep -l PRIVATE -- * | xargs stat -c '%n %U %a')
audit-key.pem dcann-audit 600
checkpoint-key.pem dcann 600
gate-key.pem dcann-gate 600
key.pem dcann 600
witness-key.pem dcann-witness 600
zone-key.pem dcann-zone 600
END
  dcann config check /etc/dcann/*.yaml >/run/printed 2>&1
}

# check_backup SERVER UNIT lets a timer fire, and opens its backup on the laptop, which alone has the key.
check_backup() {
  on "$1" ./check-first-day.sh fire_timer "$2"
  on "$1" "! grep -rq AGE-SECRET-KEY /etc/dcann && cat \$(./check-first-day.sh newest_backup $2)" >/root/backup.age
  dcann backup show --identity D/backup-key.txt /root/backup.age >/run/printed 2>&1
  grep -q verified /run/printed
}

# check_backup_settings shows that the restores, and the guard against a second bootstrap, find the backups by the settings alone.
check_backup_settings() {
  ssh root@n2.fr.example runuser -u dcann -- dcann restore --config /etc/dcann/node.yaml --identity - \
    --rehearse /var/tmp/rehearsal <D/backup-key.txt >/run/printed 2>&1
  ssh root@n1.fr.example runuser -u dcann-gate -- dcann gate restore --config /etc/dcann/gate.yaml --identity - \
    --rehearse /var/tmp/rehearsal <D/backup-key.txt >/run/printed 2>&1
  fails_with '/var/backups/dcann has the backups of a registry' on n3 dcann cluster found --config /etc/dcann/node.yaml
}

# check_prometheus SERVICES
check_prometheus() {
  eventually is 'count(up{job=~"dcann.*"} == 1)' "$1"
  eventually is 'count(dcann_ready == 1 or dcann_node_ready == 1)' "$1"
  eventually is 'max(time() - dcann_backup_last_success_timestamp_seconds) < bool 3600' 1
  diff <(grep -c -- '- alert:' /usr/share/dcann/rules.yaml) \
    <(curl -sSf http://127.0.0.1:9090/api/v1/rules | grep -o '"type":"alerting"' | wc -l)
  # Each rule must have seen the servers as they are now, in four rounds.
  eventually is 'min(min_over_time(dcann_ready[1m]) * (count_over_time(dcann_ready[1m]) >= bool 4))' 1
  eventually is_quiet
  is "absent(count_over_time(ALERTS{$alerts,alertstate='firing'}[1h]))" 1 2>/run/printed
}

# check_root has root publish a decision, and leave a lock that the keeper cannot open.
check_root() {
  local zone=/var/lib/dcann-zone-public member
  systemctl stop dcann-zone
  rm $zone/.lock
  {
    dcann zone propose --dir $zone --renew --out renew.json
    for member in ben cleo; do dcann zone sign --dir $zone --zone-root /etc/dcann/zone-root.json --key /media/$member/board.pem renew.json; done
    (umask 077 && dcann zone publish --dir $zone --key /etc/dcann/zone-key.pem renew.json)
    systemctl start dcann-zone
  } >/run/printed 2>&1
  eventually dcann health https://zone.fr.example
  install -m 0600 /dev/null $zone/.lock
  systemctl restart dcann-zone >/run/printed 2>&1 || true
  eventually journalctl -u dcann-zone --grep "^dcann: .*chown -R dcann-zone: $zone" # the last words of a process
  chown -R dcann-zone: $zone
  systemctl restart dcann-zone
  eventually dcann health https://zone.fr.example
}

# survives SERVER ANSWER
survives() {
  local status
  status=$(on "$1" dcann cluster status --config /etc/dcann/node.yaml)
  echo "$status"
  grep -q "^survives the loss of any one machine: $2" <<<"$status"
}

# has_recovered SERVER reports whether the country can lose a machine again. That takes a checkpoint with all three auditors.
# An idle registry makes only one checkpoint a minute, so a write brings the next one forward.
has_recovered() {
  survives "$1" 'yes$' && return
  dcann --registry "https://$1.fr.example" passport create --rotation /media/ben/board.pem
  sleep 3
  survives "$1" 'yes$'
}

# check_loss LOST OTHER pulls the cable of a server while it leads. Clients that have never seen the country then take its
# endpoints from the zone, create a passport, and resolve it with the zone's quorum.
check_loss() {
  local endpoints passport began
  eventually has_recovered "$2"
  eventually on "$2" dcann cluster transfer --config /etc/dcann/node.yaml --to "$1"
  ip link set "$1" down
  began=$SECONDS
  export DCANN_WALLET=/root/without-$1
  eventually dcann zone status -o json
  endpoints=$(tr -d ' \n"' </run/printed | sed -E 's/.*endpoints:\[([^]]*)\].*/\1/')
  dcann key new --out "$DCANN_WALLET.pem" >/run/printed 2>&1
  passport=$(dcann --registry "$endpoints" --retry 5m passport create --rotation "$DCANN_WALLET.pem" 2>/run/printed)
  eventually env -u DCANN_REGISTRY DCANN_WALLET="$DCANN_WALLET-stranger" dcann resolve "$passport"
  grep -q 'cosigned by the quorum "zone"' /run/printed
  eventually on "$2" curl -sSf "http://127.0.0.1:7420/v1/records/$passport"
  eventually survives "$2" "no: .*not healthy: $1"
  echo "-- without $1, a passport was created and resolved in $((SECONDS - began)) s"
  ip link set "$1" up
}

# check_line takes away what clients need beside the nodes, and expects cluster status to say so.
check_line() {
  eventually has_recovered n1
  on n2 systemctl stop dcann-audit
  dcann --retry 5m passport create --rotation /media/anna/board.pem >/run/printed 2>&1 # for a new checkpoint
  eventually survives n1 'no: without the machine of auditor:auditor.n1.fr.example,'
  on n2 systemctl stop caddy
  on n3 systemctl stop caddy
  eventually survives n1 'no: without the machine of https://n1.fr.example,'
}

# check_move lets n3 play the fourth server. That replaces its Caddyfile, so this check comes last.
check_move() {
  block "$1" </dev/null
  eventually on apps dcann health http://127.0.0.1:7431
  eventually on apps curl -sSf http://127.0.0.1:7440/livez
  on n1 test ! -e /etc/dcann/gate-key.pem
}

first_day() {
  local heading setting server move='Move the vault and the wallet off the voters'
  for server in n1 n2 n3; do eventually on $server true; done
  cd /root/first
  while read -r -u 4 heading; do
    [ "$heading" = "$move" ] || block "$heading" </dev/null
  done 4< <(awk '/^## / { heading = substr($0, 4) } /^```sh$/ { print heading }' $page)
  cp D/zone/1.root.json .
  while read -r setting; do export "${setting?}"; done < <(grep '^DCANN_' $page)

  echo '-- a holder'
  check_holder
  echo '-- backups'
  for server in n1 n2 n3; do check_backup $server dcann; done
  for server in n1 n2 n3; do on $server ./check-first-day.sh check_increment dcann changes; done
  check_backup n1 dcann-gate
  on n1 ./check-first-day.sh check_increment dcann-gate journal
  check_backup_settings
  echo '-- keys and alerts'
  on n1 ./check-first-day.sh check_keys .
  on n1 ./check-first-day.sh check_prometheus 7
  for server in n2 n3; do
    on $server ./check-first-day.sh check_keys "'audit|checkpoint|key'"
    on $server ./check-first-day.sh check_prometheus 3
    on $server ls '/var/lib/dcann-founded/founded-fr-*' >/run/printed
  done
  echo '-- a decision of the board'
  scp -qr /media root@n1.fr.example:/
  on n1 ./check-first-day.sh check_root
  check_loss n1 n2
  check_loss n2 n3
  check_loss n3 n1
  check_line
  check_move "$move"
  [ "$(sort -u $typed | wc -l)" = "$(grep -c '^```sh$' $page)" ]
  echo 'the first day ends with a country that works'
}

"$@"
