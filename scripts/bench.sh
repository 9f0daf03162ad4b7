#!/usr/bin/env bash
# Measures a registry, and prints a table that compares each figure with its target (DESIGN 15).
#
#   scripts/bench.sh [MODE] [-n PASSPORTS] [-s PASSPORTS] [-d SECONDS] [-r ROUNDS] [-l KILLS] [-m MIB] [-w SECONDS] [-b BINARY] [-c BINARY] [-k DIR | -u DIR] [ROW…]
#
#   no mode    measure one node
#   --cluster  measure three nodes on this machine
#   --log      measure what log and map add to writes on one node and on three, and how fast proofs are served
#   --table    measure the first table of docs/reference/performance.md, each row against a peer or a limit. ROW is
#              resolves, creates, gate, batch, restart or failover; the default is all of them. The rows changes, replay
#              and bucket, about backups, run only when named. So do distance and follow, which need root. For some of their
#              parts, write distance:lookups,contact,batch,loss,commands,audit,lossless,loopback or follow:changes,cache
#              without the others
#   --size     measure the costs of sustained load at each power of ten from -s to -n passports, and draw DIR/size.svg
#   --traffic  measure single writes and erasure. ROW is writes, growth, erasure, latency or compare; the default is
#              all of them, but compare only with -c
#   --profile  write profiles of a leader and a follower to DIR/*.pprof; give -k DIR
#   -n  passports in the large registry (default 1000000; with --size 10000000). With
#       --cluster, a single node is filled with them, and two others then join it; 0 leaves this part out
#   -s  passports in the small registry (default 100000). With --cluster, it is the registry of the three nodes
#       (default 20000; 0 leaves this part out), as with --profile (default 100000); with --table, the one that is
#       read (default 100000); with --size, the smallest, and with --traffic that of the row growth (default 100000)
#   -d  seconds that each measurement takes (default 10; with --table 3; with --traffic 960, of which compare
#       takes a hundredth for each round)
#   -r  rounds (default 5; with --size 3); each figure is the median of them, but with --size the mean for creates
#   -l  with --cluster and --table: how often the leader is killed (default 5)
#   -m  with --size: the node's memory limit in MiB, which needs root; 0: none. The default is a fifth of its state, but
#       at least 512; below a million passports it is 2048
#   -w  in the row follow: seconds for which nobody asks the resolver (default 600)
#   -b  measure this dcann, instead of building one
#   -c  the other dcann of the row compare of --traffic, and of the row distance, whose default is the last release
#   -k  keep everything in DIR, to be used again
#   -u  use DIR, which an earlier run kept: its registries are not filled again
#
# If a figure has a reference, both are measured in the same run by turns: node, reference, node, … The table
# then shows the median of the rounds' ratios, and beside it the medians of both. Only answers with a 2xx
# status count. With one node, a single error fails the run. With three, the table shows the refused requests
# beside the figure. The nodes run as shipped, on loopback, and share the machine with the programs that make
# the load. Passports are made over HTTP, by their own signed operations; only with --size and --traffic, and in the rows
# restart, changes, replay and bucket, scripts/bench/grow makes most of them. The script ends every process that it starts.
# It removes all files that it wrote, except with -k and -u.
set -euo pipefail

usage() { sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"; exit 2; }

kind=one n=1000000 small='' duration=10 rounds=5 kills=5 idle=600 keep='' reuse='' given='' other='' memory_limit=''
case ${1:-} in
  --cluster) kind=three; shift ;;
  --log) kind=log; shift ;;
  --table) kind=table duration=3; shift ;;
  --size) kind=size n=10000000 rounds=3; shift ;;
  --traffic) kind=traffic duration=960; shift ;;
  --profile) kind=profile; shift ;;
esac
while getopts 'n:s:d:r:l:m:w:b:c:k:u:h' option; do
  case $option in
    n) n=$OPTARG ;;
    s) small=$OPTARG ;;
    d) duration=${OPTARG%s} ;;
    r) rounds=$OPTARG ;;
    l) kills=$OPTARG ;;
    m) memory_limit=$OPTARG ;;
    w) idle=${OPTARG%s} ;;
    b) given=$(realpath -e "$OPTARG") ;;
    c) other=$(realpath -e "$OPTARG") ;;
    k) keep=$OPTARG ;;
    u) reuse=$OPTARG ;;
    *) usage ;;
  esac
done
shift $((OPTIND - 1))
[ $# = 0 ] || [ $kind = table ] || [ $kind = traffic ] || usage
if [ $kind != three ] && [ $kind != log ] && { [ "$n" = 0 ] || [ "$small" = 0 ]; }; then
  echo "bench.sh: -n and -s can be 0 only with --cluster" >&2
  exit 2
fi

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
base=${reuse:-${keep:-$(mktemp -d "${TMPDIR:-/tmp}/dcann-bench.XXXXXX")}}
mkdir -p "$base"
base=$(cd "$base" && pwd)
bin=$base/bin
http='' node_pid='' # of the single node; its first start sets http to host:port
probe=$((duration < 3 ? duration : 3)) # seconds of each trial for the best number of connections
declare -A pids=() # process ids of all other programs that were started, by name

say() { printf '%s  %s\n' "$(date +%T)" "$*" >&2; }
die() { say "$*"; exit 1; }

# end NAME [SIGNAL]: ends the program NAME in pids, and waits for it
end() {
  [ -n "${pids[$1]:-}" ] || return 0
  kill "-${2:-TERM}" "${pids[$1]}" 2>/dev/null || true
  wait "${pids[$1]}" 2>/dev/null || true
  pids[$1]=''
}

finish() {
  local name
  # A node that is stopped first hands leadership over to another. So signal all nodes before waiting for any.
  for name in "${!pids[@]}"; do [ -z "${pids[$name]}" ] || kill "${pids[$name]}" 2>/dev/null || true; done
  for name in "${!pids[@]}"; do end "$name"; done
  [ -z "$node_pid" ] || { kill "$node_pid" 2>/dev/null && wait "$node_pid" 2>/dev/null; } || true
  [ -n "$keep$reuse" ] || rm -rf "$base"
}
trap finish EXIT
trap 'exit 130' INT TERM

# --- small things ---

# build PACKAGE …: puts these programs of the repository into bin, without cgo as in a release
build() { (cd "$repository" && CGO_ENABLED=0 go build -o "$bin" "$@"); }

median() { sort -g | awk '{v[NR]=$1} END {print NR%2 ? v[(NR+1)/2] : (v[NR/2]+v[NR/2+1])/2}'; }
most() { sort -g | tail -n 1; }
ratio() { awk -v a="$1" -v b="$2" 'BEGIN {printf "%.3f", b ? a/b : 0}'; }
whole() { awk -v a="$1" 'BEGIN {printf "%.0f", a}'; }
# field NAME: reads a value from a report of dcann bench -o json
field() { sed -n "s/^ *\"$1\": *\"\{0,1\}\([^\",]*\)\"\{0,1\},\{0,1\}\$/\1/p" | head -n 1; }

bench() { bench_at "$http" "$@"; }
bench_at() { "$bin/dcann" --registry "http://$1" -o json bench "${@:2}"; }

# errorless REPORT: ends the run if any request was not answered with 2xx
errorless() {
  tr -d ' \n' <"$1" | grep -q '"errors":{}' || die "not every answer was a success: $(cat "$1")"
}

# settle PID …: waits until these processes are idle, for example done with compaction; at most 10 minutes
settle() {
  local before after quiet=0
  for _ in $(seq 300); do
    before=$(ticks "$@"); sleep 2; after=$(ticks "$@")
    if [ $((after - before)) -lt $((10 * $#)) ]; then quiet=$((quiet + 1)); else quiet=0; fi
    [ $quiet -lt 3 ] || return 0
  done
}

# create_cost ADDRESS PID …: creates passports over 256 connections, and prints the processor time that these
# processes use for one, in µs, that of one Ed25519 verification, and creates a second. The time is the kernel's
# count. Nothing else may use the processes meanwhile.
create_cost() {
  local before after
  before=$(ticks "${@:2}")
  bench_at "$1" write --provider "$provider" --country xz --conns 256 --duration "${duration}s" --presign "$((duration * 15000))" >"$base/report" 2>/dev/null
  after=$(ticks "${@:2}")
  echo "$(per_request $((after - before)) "$base/report") $("$bin/verify") $(field perSecond <"$base/report")"
}

# per_request TICKS REPORT: µs for each answered request
per_request() { micros "$1" "$(field requests <"$2")"; }
micros() { awk -v t="$1" -v hz="$(getconf CLK_TCK)" -v n="$2" 'BEGIN {print n ? t / hz * 1e6 / n : 0}'; }

# paired NODES REFERENCES: the median of the rounds' ratios. Both are names of arrays. What slows a round down,
# slows both of its measurements down.
paired() {
  local -n of=$1 to=$2
  local i
  for i in "${!of[@]}"; do printf '%s\n' "$(ratio "${of[i]}" "${to[i]}")"; done | median
}

# column N LINE …: the median of the N-th words
column() { printf '%s\n' "${@:2}" | cut -d' ' -f"$1" | median; }
# total N LINE …: their sum
total() { printf '%s\n' "${@:2}" | awk -v n="$1" '{sum += $n} END {print sum + 0}'; }

ticks() { awk '{sum += $14 + $15} END {print sum}' $(printf '/proc/%s/stat ' "$@"); }

# wrk_report ADDRESS IDS DIST CONNECTIONS SECONDS [QUERY]: prints requests a second, p50 and p99 in µs, and
# the number of requests that failed
wrk_report() {
  local answered seconds bad p50 p99
  read -r _ answered seconds bad p50 p99 < <(wrk_result "$@")
  awk -v a="$answered" -v s="$seconds" -v x="$p50" -v y="$p99" -v b="$bad" 'BEGIN {print a/s, x, y, b}'
}

wrk_result() { wrk -t1 -c"$4" -d"$5s" -s "$repository/scripts/bench/resolve.lua" "http://$1" -- "$2" "$3" ${6:+"$6"} | grep ^RESULT; }

# write_cost ADDRESS COUNT PID …: sends up to COUNT creates over 256 connections. Prints the processor time that these
# processes use for one, in µs, with the flushes and compactions that follow, and creates a second.
write_cost() {
  local before last=0
  before=$(ticks "${@:3}")
  bench_at "$1" write --provider "$provider" --country xz --conns 256 --duration "${duration}s" --presign "$2" >"$base/report" 2>/dev/null
  errorless "$base/report"
  for _ in $(seq 40); do
    [ $(($(ticks "${@:3}") - last)) -gt 5 ] || break
    last=$(ticks "${@:3}")
    sleep 0.5
  done
  echo "$(per_request $(($(ticks "${@:3}") - before)) "$base/report") $(field perSecond <"$base/report")"
}

# wrk_run ADDRESS IDS DIST CONNECTIONS SECONDS: prints requests a second; ends the run if any request failed
wrk_run() {
  local rate bad
  read -r rate _ _ bad < <(wrk_report "$@")
  [ "$bad" = 0 ] || die "$bad requests to $1 were not answered with a success"
  echo "$rate"
}

rows=()
row() { # what, reach, measured, detail
  rows+=("| $1 | $2 | $3 | $4 |")
  say "$1: $3 ($4)"
}

# table TITLE: prints all rows, and writes them to table.md
table() {
  {
    printf '\n%s, %s rounds of %s s, %s, %s processors\n\n' "$1" "$rounds" "$duration" "$(go version | cut -d' ' -f3)" "$(nproc)"
    printf '| what | reach | measured | medians |\n| --- | --- | --- | --- |\n'
    printf '%s\n' "${rows[@]}"
    [ -z "${fill_rate:-}" ] || printf '\nfilled at %s passports a second\n' "$(whole "$fill_rate")"
  } | tee "$base/table.md"
}

# --- a single node ---

start_node() { # DATA
  rm -f "$base/ready.json"
  "$bin/dcann" serve --dev --country xz --data "$1" --http "${http:-127.0.0.1:0}" --ready-file "$base/ready.json" >"$base/node.log" 2>&1 &
  node_pid=$!
}

await_node() {
  for _ in $(seq 600); do
    if [ -s "$base/ready.json" ]; then
      http=$(sed -n 's/.*"http":"http:\/\/\([^"]*\)".*/\1/p' "$base/ready.json")
      return
    fi
    kill -0 "$node_pid" 2>/dev/null || break
    sleep 0.1
  done
  tail -n 20 "$base/node.log" >&2
  die 'the node does not start'
}

stop_node() { # [signal]
  kill "-${1:-TERM}" "$node_pid"
  wait "$node_pid" 2>/dev/null || true
  node_pid=''
}

# fill DATA IDS REPORT COUNT: starts the node, and makes COUNT passports unless an earlier run did. It sets
# provider, accepted and fill_rate
fill() {
  start_node "$1"
  await_node
  if [ ! -s "$3" ] || [ "$(field passports <"$3")" != "$4" ]; then
    bench fill -n "$4" --ids "$2" --accreditation-key "$1/accreditation.pem" --accept "$((10000 < $4 ? 10000 : $4))" >"$3.new"
    mv "$3.new" "$3"
  fi
  provider=$(field provider <"$3")
  accepted=$(field accepted <"$3")
  fill_rate=$(field perSecond <"$3")
  say "filled to $4 passports at $(whole "$fill_rate") a second"
}

# start_echo IDS [FLAG …]: starts the reference, which answers as the node does for the first of IDS; sets echo_http
start_echo() {
  : >"$base/echo.log"
  "$bin/echo" -node "http://$http" -id "$(head -n 1 "$1")" "${@:2}" >"$base/echo.log" 2>&1 &
  pids[echo]=$!
  for _ in $(seq 100); do
    echo_http=$(sed -n 's/^http:\/\///p' "$base/echo.log")
    if [ -n "$echo_http" ]; then return; fi
    sleep 0.1
  done
  die "the reference does not start: $(cat "$base/echo.log")"
}

# restarts DATA IDS SIGNAL: sets first_read, milliseconds from start to the first bounded read; leaves the
# node running
restarts() {
  local began all=()
  for _ in 1 2 3; do
    # Something that is not yet flushed, as a node in use always has.
    bench write --provider "$provider" --country xz --duration "${probe}s" --conns 64 --presign 5000 >/dev/null 2>&1
    stop_node "$3"
    began=$(date +%s%N)
    start_node "$1"
    all+=("$(bench first --id "$(head -n 1 "$2")" --since "$began" --patience 300s)")
  done
  say "  after $3: ${all[*]} ms"
  first_read=$(printf '%s\n' "${all[@]}" | median)
}

resident() { awk '/^VmHWM/ {print int($2 / 1024)}' "/proc/$node_pid/status"; }

# --- the run ---

[ $kind = traffic ] || command -v wrk >/dev/null || { apt-get update -qq && apt-get install -qq -y --no-install-recommends wrk >/dev/null; }
mkdir -p "$bin"
say "building"
rm -f "$bin/dcann"
if [ -n "$given" ]; then ln -s "$given" "$bin/dcann"; else build ./cmd/dcann; fi
case $kind in
  one | three | log) build ./scripts/bench/{disk,echo,raft,verify} ;;
esac
say "$(nproc) processors, $(awk '/MemTotal/ {printf "%.0f GB", $2/1e6}' /proc/meminfo), $(go version | cut -d' ' -f3), $("$bin/dcann" version)"

. "$repository/scripts/bench/$kind.sh"
