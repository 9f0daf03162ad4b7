#!/usr/bin/env bash
# Types the commands of docs/first-day.md under a real systemd, and checks the country. check.sh runs it in a machine of
# machine.sh, whose /root has the release first and the docs. That machine is both the laptop and the server.
# TestFirstDayIsShort counts the commands.
set -Eeuo pipefail
[[ $(systemd-detect-virt --container) = systemd-nspawn && -d /root/first ]] ||
  { echo 'run scripts/release/check.sh instead' >&2 && exit 2; }
exec 3>&2
trap '{ echo "failed in line $LINENO: $BASH_COMMAND"; tail -n 30 /run/printed
  journalctl --no-pager -n 60 -u "dcann*" -u caddy; } >&3' ERR
page=/root/docs/first-day.md typed=/root/typed-first-day
# shellcheck source=scripts/release/blocks.sh
. /root/blocks.sh
export DEBIAN_FRONTEND=noninteractive
export DCANN_PROOF_WAIT=2m # zone status needs the first checkpoint, for which only org create waits

# prepare gives the machine what the page asks for. The address counts as public, and exists only on this loopback.
prepare() {
  ip address add 1.2.3.4/32 dev lo
  echo 1.2.3.4 {registry,zone,witness,auditor,vault,wallet}.fr.example >>/etc/hosts
  : >/etc/apt/sources.list
  mkdir -p /media/{anna,ben,cleo} /root/.ssh
  ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
  cp /root/.ssh/{id_ed25519.pub,authorized_keys}
  echo "registry.fr.example $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts
  systemctl start ssh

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
  systemctl daemon-reload
}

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

# is_quiet reports whether no alert was pending or firing in the last minute.
is_quiet() { query 'count_over_time(ALERTS[1m])' && is 'absent(count_over_time(ALERTS[1m]))' 1; }

check_holder() {
  local passport invitation
  export DCANN_WALLET=/root/holder DCANN_REGISTRY=https://registry.fr.example
  export DCANN_ZONE=https://zone.fr.example/zone DCANN_ZONE_ROOT=$PWD/D/zone/1.root.json
  eventually dcann health http://127.0.0.1:7431
  passport=$(dcann wallet init --sheet /root/sheet.txt 2>/run/printed)
  invitation=$(dcann gate invite --config /etc/dcann/gate.yaml 2>/run/printed)
  echo '{"shoes":38}' >size.json
  # The gate is ready before it has seen its accreditation.
  # shellcheck disable=SC2154 # the page sets provider
  eventually dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$provider" --invitation "$invitation" --yes
  {
    dcann vault put purchases size.json
    dcann vault get purchases/size.json | cmp - size.json
    DCANN_WALLET=/root/stranger dcann resolve "$passport" | grep 'cosigned by the quorum "zone"'
    curl -sSf "http://127.0.0.1:7420/v1/records/$passport"
    curl -sSf "https://wallet.fr.example/v1/records/$passport"
    curl -sSf https://wallet.fr.example/ | grep -i '<html'
    curl -sSf https://witness.fr.example/readyz
  } >/run/printed 2>&1
}

# check_keys holds the page's tables against the server.
check_keys() {
  diff - <(cd /etc/dcann && grep -l PRIVATE -- * | xargs stat -c '%n %U %a') <<END
audit-key.pem dcann-audit 600
checkpoint-key.pem dcann 600
gate-key.pem dcann-gate 600
key.pem dcann 600
witness-key.pem dcann-witness 600
zone-key.pem dcann-zone 600
END
  dcann config check /etc/dcann/*.yaml >/run/printed 2>&1
}

check_prometheus() {
  eventually is 'count(up{job=~"dcann.*"} == 1)' 7
  eventually is 'count(dcann_ready == 1 or dcann_node_ready == 1)' 7
  diff <(grep -c -- '- alert:' /usr/share/dcann/rules.yaml) \
    <(curl -sSf http://127.0.0.1:9090/api/v1/rules | grep -o '"type":"alerting"' | wc -l)
  # Each rule must have seen the servers as they are now, in four rounds.
  eventually is 'min(min_over_time(dcann_ready[1m]) * (count_over_time(dcann_ready[1m]) >= bool 4))' 1
  eventually is_quiet
  is 'absent(count_over_time(ALERTS{alertstate="firing"}[1h]))' 1 2>/run/printed
}

# check_root has root publish a decision, and leave a lock that the keeper cannot open.
check_root() {
  local zone=/var/lib/dcann-zone-public member
  systemctl stop dcann-zone
  rm $zone/.lock
  {
    dcann zone propose --dir $zone --renew --out renew.json
    for member in ben cleo; do dcann zone sign --dir $zone --zone-root D/zone/1.root.json --key /media/$member/board.pem renew.json; done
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

prepare >/run/printed 2>&1
cd /root/first
while read -r -u 4 heading; do
  block "$heading" </dev/null
done 4< <(awk '/^## / { heading = substr($0, 4) } /^```sh$/ { print heading }' $page)
[ "$(sort -u $typed | wc -l)" = "$(grep -c '^```sh$' $page)" ]
for check in holder keys prometheus root; do
  echo "-- $check"
  check_$check
done
echo 'the first day ends with a country that works'
