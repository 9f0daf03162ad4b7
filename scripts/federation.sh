#!/usr/bin/env bash
# A network of two countries on this machine, each process started as an operator would start it: xa with three
# nodes, xb with one, a witness of each, an auditor, the keeper of the root zone, and a resolver. The script places
# a strand across the border, cuts xb off, suspends it, and moves a passport. It checks each step. Then all stays up.
#
#   scripts/federation.sh [--once] [DIR]
#
# --once ends after the last step. DIR is a new directory for keys, data and logs (default: a temporary one).
# DCANN names the program (default: built from this tree). All listen on HOST (default 127.0.0.1), at the 13 ports
# from PORT on (default 7600).
set -euo pipefail
once=false
[ "${1:-}" != --once ] || { once=true; shift; }
case ${1:-} in -*) sed -n '2,/^set/s/^# \?//p' "$0"; exit 2 ;; esac
host=${HOST:-127.0.0.1} port=${PORT:-7600} temporary=''
if [ $# -gt 0 ]; then mkdir "$1"; dir=$(realpath "$1"); else temporary=$(mktemp -d); dir=$temporary; fi
trap 'running=$(jobs -p); kill -CONT $running 2>/dev/null || true; kill $running 2>/dev/null || true; wait; rm -rf "$temporary"' EXIT
trap 'exit 130' INT TERM
program=$(realpath "${DCANN:-$dir/dcann}")
[ -n "${DCANN:-}" ] || go build -C "$(dirname "$0")/.." -o "$program" ./cmd/dcann
cd "$dir"
unset "${!DCANN_@}"
export DCANN_WALLET=$dir/wallet DCANN_RETRY=90s

at() { echo "$host:$((port + $1))"; }
step() { printf '\n== %s\n' "$*"; }
dcann() { "$program" "$@" 2>said || { echo "dcann $*" | cat - said >&2; return 1; }; }
run() { local name=$1; shift; "$program" "$@" 2>"$name.log" & }

# await URL TEXT asks until the answer has the text, and leaves it in $answer.
await() {
  local end=$((SECONDS + 120))
  until answer=$(curl -s --noproxy '*' -m 10 "$1") && [[ $answer == *"$2"* ]]; do
    [ $SECONDS -lt $end ] || { echo "$1: $answer: expected $2"; tail -n 3 ./*.log; exit 1; } >&2
    sleep 0.1
  done
}
resolved() { await "$resolver/v1/records/$bob" "$1"; grep -oE '"(endpoint|type|origin|stale)":[^,}]*' <<<"$answer"; }

decide() { # the status of xb, and why
  dcann zone propose --dir zone --status "xb=$1" --reason "$2" --decision "on $1" --out "$1.json" >/dev/null
  for member in ben cleo; do dcann zone sign --dir zone --zone-root "$DCANN_ZONE_ROOT" --key $member.pem "$1.json" >/dev/null; done
  dcann zone publish --dir zone --key online.pem "$1.json"
}

step 'a board of three admits two countries; two members sign'
xa=http://$(at 1) xb=http://$(at 4) resolver=http://$(at 0)
for key in anna ben cleo online auditor xa xb vault vault-sign bob; do dcann key new --out $key.pem >/dev/null; done
dcann cluster init --dir xa --country xa --log-host xa.example --recovery-window 3s \
  --node "n1=$(at 5),$(at 1)" --node "n2=$(at 6),$(at 2)" --node "n3=$(at 7),$(at 3)" >/dev/null
dcann cluster init --dir xb --country xb --log-host xb.example --recovery-window 3s --node "n1=$(at 8),$(at 4)" >/dev/null
cosigner() { echo "$(dcann witness key --key "$1.pem" --name "$1.example/cosigner")@http://$(at "$2")"; }
dcann zone entry --cluster xa --operator 'Registry A' --contact ops@xa.example --cosigner "$(cosigner xa 9)" >xa.json
dcann zone entry --cluster xb --operator 'Registry B' --contact ops@xb.example --cosigner "$(cosigner xb 10)" >xb.json
dcann zone init --test --member anna=anna.pem --member ben=ben.pem --member cleo=cleo.pem --threshold 2 \
  --online-key online.pem --need-witnesses 1 --need-auditors 1 \
  --country xa.json --country xb.json --auditor "$(cosigner auditor 11)" --reason founders --decision 1 --out first.json >/dev/null
for member in anna ben; do dcann zone sign --key $member.pem first.json >/dev/null; done
dcann zone publish --dir zone --key online.pem first.json

run keeper zone keep --dir zone --data keeper --key online.pem --http "$(at 12)"
export DCANN_ZONE=http://$(at 12)/zone DCANN_ZONE_ROOT=$dir/zone/1.root.json DCANN_ZONE_REFRESH=1s
await "$DCANN_ZONE/timestamp.json" signed
run xa-witness witness --data xa-witness --key xa.pem --name xa.example/cosigner --http "$(at 9)"
run xb-witness witness --data xb-witness --key xb.pem --name xb.example/cosigner --http "$(at 10)"
run auditor audit --data auditor --key auditor.pem --name auditor.example/cosigner --http "$(at 11)"
run resolver resolver --data resolver --listen "$(at 0)" --refresh 1s --min-free 32MiB
for node in xa/n1 xa/n2 xa/n3 xb/n1; do run "${node/\//-}" serve --config $node/node.yaml --min-free 32MiB; done
xb_node=$!
for registry in "$xa" "$xb"; do await "$registry/checkpoint" auditor.example; done

step 'Bob lives in xb, and keeps a strand with a vault in xa'
vault=$(dcann org create --registry "$xa" --rotation vault.pem --sign-key vault-sign.pem --name 'Vault One' --role provider \
  --endpoint https://vault.example/)
dcann org status --status active --registry "$xa" --accreditation-key xa/accreditation.pem "$vault" >/dev/null
bob=$(dcann passport create --registry "$xb" --rotation bob.pem)
dcann strand add --registry "$xb" --key bob.pem --id purchases --provider "$vault" --path s/b0b --visibility public \
  --class PurchasesAndSpendingHabit "$bob" >/dev/null
dcann strand accept --registry "$xa" --key vault-sign.pem --id purchases --path s/b0b "$bob" >/dev/null
resolved https://vault.example/s/b0b/

step 'xb is cut off: the answer is stale, and says so'
kill -STOP $xb_node
resolved '"stale":true'

step 'the board suspends xb: there is no answer'
decide suspended 'it does not answer'
resolved problems/suspended

step 'xb is back, and Bob moves to xa'
kill -CONT $xb_node
decide active 'it answers again'
for node in 1 2 3 4; do await "http://$(at $node)/metrics" 'dcann_zone_version{role="targets"} 3'; done
await "$resolver/v1/records/$vault?consistency=linearizable" '"quorum":"zone"' # all cosign again
await "$resolver/v1/records/$bob?consistency=linearizable" '"quorum":"zone"'
"$program" passport move --yes --registry "$xb" --key bob.pem --to xa "$bob" >/dev/null
resolved '"origin":"xa.example/xa"'
[[ $answer == *https://vault.example/s/b0b/* ]]
dcann passport check --registry "$xa" "$bob" >/dev/null

step 'every step went as it should'
$once && exit
cat <<END
The network stays up until you interrupt it. Its keys and logs are in $dir. Try:
  export DCANN_ZONE=$DCANN_ZONE DCANN_ZONE_ROOT=$DCANN_ZONE_ROOT DCANN_WALLET=$DCANN_WALLET
  $program zone status
  curl $resolver/1.0/identifiers/$bob
The registries are at $xa and $xb.
END
wait
