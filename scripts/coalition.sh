#!/usr/bin/env bash
# Measures how long a coalition takes to read its members from four gates, and its memory (scripts/bench/README.md).
set -euo pipefail
shopt -s inherit_errexit

usage() {
  cat <<'END'
usage: scripts/coalition.sh [SMALL LARGE]

Starts a registry, four gates and a coalition on loopback, once with SMALL made-up members and once with LARGE
(default: 2000 and 20000). It times a coalition that starts without data: it finds all members in the gates'
receipts, proves each passport, reads each answer, and publishes. The gates have started anew too.

It fails above two minutes, above 256 MiB, or if LARGE takes more than 1.2 times as long
for a member as SMALL. It needs Linux. DCANN names a binary; by default one is built.
END
}
case $# in 0 | 2) ;; *) usage; [ "$1" = -h ]; exit ;; esac
small=${1:-2000} large=${2:-20000}

work=$(mktemp -d)
pids=()
stop() { # all processes from this index on
  local pid
  for pid in "${pids[@]:$1}"; do
    kill "$pid" 2>/dev/null || true
    wait "$pid" || true
  done
  pids=("${pids[@]:0:$1}")
}
trap '[ $? = 0 ] || tail -n 3 "$work"/*/*.log >&2; stop 0; rm -rf "$work"' EXIT
dcann=${DCANN:-$work/dcann}
[ -n "${DCANN:-}" ] || (cd "$(dirname "$0")/.." && go build -o "$dcann" ./cmd/dcann)
dcann=$(realpath "$dcann")
unset DCANN

free_port() {
  local port
  while port=$((20000 + RANDOM % 12000)); [ -e "$work/port-$port" ] || (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
  touch "$work/port-$port"
  echo "$port"
}

serve() { # NAME, and the arguments of dcann
  local name=$1
  shift
  rm -f "$name.ready"
  "$dcann" "$@" --data "$name" --ready-file "$name.ready" 2>>"$name.log" &
  pids+=($!)
  until [ -e "$name.ready" ]; do
    kill -0 $! || { cat "$name.log" >&2; exit 1; }
    sleep 0.05
  done
}

register() { # NAME, and the flags of dcann org create
  local name=$1 id
  shift
  { "$dcann" key new --out "$name.pem" && "$dcann" key new --out "$name-sign.pem"; } >/dev/null
  id=$("$dcann" org create --rotation "$name.pem" --sign-key "$name-sign.pem" --name "$name" "$@")
  "$dcann" org status --accreditation-key node/accreditation.pem --status active "$id" >/dev/null
  echo "$id"
} 2>>commands.log

start_servers() {
  local i
  for i in 0 1 2 3; do
    serve "gate$i" gate --provider "${vaults[i]}" --sign-key "gate$i-sign.pem" --http "127.0.0.1:${ports[i]}" --refresh 1s
  done
  began=$(date +%s%3N)
  serve club coalition --coalition "$club" --sign-key club-sign.pem --http "127.0.0.1:${ports[4]}" --questions questions.json \
    --class AgeRange,FinancialStatus
}

measure() { # sets ms and kib for so many members
  local i published
  mkdir "$work/$2"
  cd "$work/$2"
  ports=() vaults=()
  for i in 0 1 2 3 4 5; do ports+=("$(free_port)"); done
  export DCANN_REGISTRY=http://127.0.0.1:${ports[5]} DCANN_WALLET=$PWD/wallet DCANN_RETRY=2m DCANN_TIMEOUT=2m
  unset DCANN_TRUST
  serve node serve --dev --country xz --http "127.0.0.1:${ports[5]}"
  for i in 0 1 2 3; do vaults+=("$(register "gate$i" --role provider --endpoint "http://localhost:${ports[i]}/")"); done
  club=$(register club --role recipient --domain "localhost:${ports[4]}" --use NonCommercialResearch:AgeRange+FinancialStatus)
  "$dcann" trust >trust.txt 2>>commands.log
  export DCANN_TRUST=$PWD/trust.txt
  echo '{"v":1,"id":"savings","every":"year","by":{"age":[18,30,40,50,65]},"edges":[0,1000,5000,20000,50000,100000],
    "texts":{"en":{"title":"Savings","age":"Age","value":"Savings"}}}' >questions.json
  start_servers
  "$dcann" bench members "$club" --provider "$(IFS=, && echo "${vaults[*]}")" -n "$1" >/dev/null
  stop 1
  rm -r club
  sleep 1 # so that no gate has a passport that is fresh enough
  start_servers
  published=$("$dcann" coalition publish --data club)
  ms=$(($(date +%s%3N) - began))
  kib=$(awk '/^VmHWM/ { print $2 }' "/proc/${pids[-1]}/status")
  stop 0
  echo "$1 members: $ms ms, $((kib / 1024)) MiB; $published"
  [[ $published == *": $1 counted" ]] && ((ms <= 120000 && kib <= 256 * 1024))
}

measure "$small" small
reference=$ms
measure "$large" large
echo "$((large / small)) times the members take $((ms / reference)).$((ms * 10 / reference % 10)) times as long"
((ms * small * 10 <= reference * large * 12))
