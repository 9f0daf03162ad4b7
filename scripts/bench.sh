#!/usr/bin/env bash
# Measures a registry, and prints a table that has each figure beside its reference.
#
#   scripts/bench.sh MODE [-n PASSPORTS] [-s PASSPORTS] [-d SECONDS] [-r ROUNDS] [-l KILLS] [-m MIB] [-w SECONDS] [-b BINARY] [-c BINARY] [-o DIR] [-k DIR | -u DIR] [ROW…]
#
#   --table    measure the main figures of docs/reference/performance.md, each row against its reference. ROW is
#              resolves, creates, gate, batch, failover or compare; the default is all of them, but compare only with -c.
#              The row resolutions is the first part of compare.
#              The rows distance and follow need root, and run only when named. For some of their parts, write
#              distance:lookups,contact,batch,loss,commands,audit,lossless,loopback,again or follow:changes,cache,table,polls without the others
#   --size     measure the costs of sustained load at each power of ten from -s to -n passports, and draw DIR/size.svg
#   --traffic  measure single writes and erasure. ROW is writes, growth, erasure or compare; the default is
#              all of them, but compare only with -c
#   --aged     measure each lookup, page and everyday command with passports of 1 to -n operations (default 900), and 1 to 64 strands
#   -n  passports in the large registry (default with --size 10000000, with --traffic 1000000)
#   -s  passports in the small registry (default 100000). With --table, it is the one that is read; with --size, the
#       smallest; and with --traffic that of the row growth
#   -d  seconds that each measurement takes (default with --table 3; with --size 10; with --traffic 960, of which compare
#       takes a hundredth for each round)
#   -r  rounds (default 5; with --size and --aged 3); each figure is the median of them, but with --size the mean for creates
#   -l  in the row failover: how often the leader is killed (default 5)
#   -m  with --size or --traffic: the node's memory limit in MiB, which needs root; 0: none. With --size, the default is a
#       fifth of its state, but at least 512; below a million passports it is 2048
#   -w  in the row follow: seconds for which nobody asks the resolver (default 600)
#   -b  measure this dcann, instead of building one
#   -c  the other dcann of the rows compare, and of the rows distance and follow, whose default is the last release
#   -o  with --traffic: the other dcann gets its registry from DIR, which the bench.sh of its own release has kept
#   -k  keep everything in DIR, to be used again
#   -u  use DIR, which an earlier run kept: its registries are not filled again
#
# If a figure has a reference, both are measured in the same run by turns: node, reference, node, … The table
# then shows the median of the rounds' ratios, and beside it the medians of both. Only answers with a 2xx
# status count, and a single error fails the run, except while a leader is killed. The nodes run as shipped, on loopback,
# and share the machine with the programs that make the load. With --table, passports are made over HTTP, by their own
# signed operations; with --size and --traffic, scripts/bench/grow makes most of them. The script ends every process that
# it starts. It removes all files that it wrote, except with -k and -u.
set -euo pipefail

usage() { sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"; exit 2; }

n=1000000 small='' rounds=5 kills=5 idle=600 keep='' reuse='' given='' other='' other_base='' memory_limit=''
case ${1:-} in
  --table) kind=table duration=3 ;;
  --size) kind=size duration=10 n=10000000 rounds=3 ;;
  --traffic) kind=traffic duration=960 ;;
  --aged) kind=aged duration=0 n=900 rounds=3 ;;
  *) usage ;;
esac
shift
while getopts 'n:s:d:r:l:m:w:b:c:o:k:u:h' option; do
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
    o) other_base=$(realpath -e "$OPTARG") ;;
    k) keep=$OPTARG ;;
    u) reuse=$OPTARG ;;
    *) usage ;;
  esac
done
shift $((OPTIND - 1))
[ $# = 0 ] || [ $kind = table ] || [ $kind = traffic ] || usage
if [ "$n" = 0 ] || [ "$small" = 0 ]; then
  echo "bench.sh: -n and -s must be above 0" >&2
  exit 2
fi

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
base=${reuse:-${keep:-$(mktemp -d "${TMPDIR:-/tmp}/dcann-bench.XXXXXX")}}
mkdir -p "$base"
base=$(cd "$base" && pwd)
bin=$base/bin
http='' node_pid='' # of the single node; its first start sets http to host:port
probe=$((duration < 3 ? duration : 3)) # seconds of load that warm a node up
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

# go_bench PACKAGE NAME FLAG …: has a Go benchmark measure bin/dcann. The rows that it prints go to the file report
go_bench() {
  DCANN=$bin/dcann CGO_ENABLED=0 go test -C "$repository" -tags e2e "$1" -run '^$' -bench "$2" -benchtime 1x -timeout 0 "${@:3}" |
    tee "$base/output" >&2
  grep '^|' "$base/output" >"$base/report" || die "no benchmark has the name $2"
}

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

ticks() { awk '{sum += $14 + $15} END {print sum}' $(printf '/proc/%s/stat ' "$@"); }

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

# wrk_run ADDRESS IDS CONNECTIONS SECONDS: resolves random passports, and prints requests a second; ends the run if any
# request failed
wrk_run() {
  local rate bad
  read -r _ rate bad < <(wrk -t1 -c"$3" -d"$4s" -s "$repository/scripts/bench/resolve.lua" "http://$1" -- "$2" | grep ^RESULT)
  [ "$bad" = 0 ] || die "$bad requests to $1 were not answered with a success"
  echo "$rate"
}

rows=()
row() { # what, threshold, measured, detail
  rows+=("| $1 | $2 | $3 | $4 |")
  say "$1: $3 ($4)"
}

# table TITLE: prints all rows, and writes them to table.md
table() {
  {
    printf '\n%s, %s rounds of %s s, %s, %s processors\n\n' "$1" "$rounds" "$duration" "$(go version | cut -d' ' -f3)" "$(nproc)"
    printf '| what | threshold | measured | medians |\n| --- | --- | --- | --- |\n'
    printf '%s\n' "${rows[@]}"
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

# start_echo IDS: starts the reference, which answers as the node does for the first of IDS; sets echo_http
start_echo() {
  : >"$base/echo.log"
  "$bin/echo" -node "http://$http" -id "$(head -n 1 "$1")" >"$base/echo.log" 2>&1 &
  pids[echo]=$!
  for _ in $(seq 100); do
    echo_http=$(sed -n 's/^http:\/\///p' "$base/echo.log")
    if [ -n "$echo_http" ]; then return; fi
    sleep 0.1
  done
  die "the reference does not start: $(cat "$base/echo.log")"
}

# --- the run ---

[ $kind != table ] || command -v wrk >/dev/null || { apt-get update -qq && apt-get install -qq -y --no-install-recommends wrk >/dev/null; }
mkdir -p "$bin"
say "building"
rm -f "$bin/dcann"
if [ -n "$given" ]; then ln -s "$given" "$bin/dcann"; else build ./cmd/dcann; fi
say "$(nproc) processors, $(awk '/MemTotal/ {printf "%.0f GB", $2/1e6}' /proc/meminfo), $(go version | cut -d' ' -f3), $("$bin/dcann" version)"

. "$repository/scripts/bench/$kind.sh"
