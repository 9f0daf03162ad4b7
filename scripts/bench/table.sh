# shellcheck shell=bash disable=SC2154,SC2034,SC1091 # it shares its variables with bench.sh
# The first table of docs/reference/performance.md: what bench.sh --table measures. Read by bench.sh, whose functions it uses.
# This program and its reference run side by side, and get the same load by turns.

small=${small:-100000}

. "$repository/scripts/bench/members.sh"
. "$repository/scripts/bench/kept.sh"
. "$repository/scripts/bench/creates.sh"
. "$repository/scripts/bench/gate.sh"

middle() { whole "$(printf '%s\n' "$@" | median)"; }

# resolves_row IDS WHAT [THRESHOLD]: the node against the bare handler
resolves_row() {
  local ours=() bare=() i
  wrk_run "$http" "$1" 32 "$probe" >/dev/null
  for i in $(seq "$rounds"); do
    ours+=("$(wrk_run "$http" "$1" 32 "$duration")")
    bare+=("$(wrk_run "$echo_http" "$1" 32 "$duration")")
    say "  round $i: ${ours[-1]}/s, bare handler ${bare[-1]}/s"
  done
  row "$2 against a bare handler, 32 connections" "${3:+≥ $3}" "$(paired ours bare)" \
    "$(middle "${ours[@]}")/s of $(middle "${bare[@]}")/s"
}

measure_resolves() {
  build ./scripts/bench/echo
  filled filled "$small"
  serve_copy
  [ "$small" -le 10000 ] || settle "$node_pid"
  start_echo "$ids"
  head -n 1 "$ids" >"$base/hot.ids"
  resolves_row "$base/hot.ids" 'resolves of one passport' 0.8
  resolves_row "$ids" "random resolves among $small passports"
  end echo
  stop_node TERM
  rm -rf "$base/copy"
}

# resolution_cost LETTER: prints the µs of CPU time that the node LETTER0 uses for a random DID resolution
resolution_cost() {
  local before rate
  before=$(ticks "${pids[${1}0]}")
  rate=$(wrk_run "${web[${1}0]}" "$base/single-$1/ids" 32 "$duration") || exit
  micros $(($(ticks "${pids[${1}0]}") - before)) $(($(whole "$rate") * duration))
}

measure_resolutions() {
  local ours=() theirs=() turns=(o n) name i
  local -A cost
  [ -n "$other" ] || die 'the rows compare and resolutions need another dcann: give it with -c'
  member_program=$bin/dcann found "$base/single-n" "$small" n0
  member_program=$other found "$base/single-o" "$small" o0
  [ "$small" -le 10000 ] || settle "${pids[n0]}" "${pids[o0]}"
  for name in "${turns[@]}"; do resolution_cost "$name" >/dev/null; done

  for i in $(seq "$rounds"); do
    turns=("${turns[1]}" "${turns[0]}")
    for name in "${turns[@]}"; do cost[$name]=$(resolution_cost "$name"); done
    ours+=("${cost[n]}") theirs+=("${cost[o]}")
    say "  round $i (µs): ${ours[-1]} against ${theirs[-1]}"
  done
  row "CPU time of a random DID resolution among $small passports, against the other dcann" '≤ 1.05' "$(paired ours theirs)" \
    "$(middle "${ours[@]}") µs against $(middle "${theirs[@]}") µs"

  for name in n0 o0; do end "$name" KILL; done
  rm -rf "$base"/single-{n,o}
}

measure_compare() {
  measure_resolutions
  compare_creates
}

measure_batch() {
  go_bench ./scripts/e2e/countries ColdBatch -passports "$small" -rounds "$rounds"
  mapfile -t -O "${#rows[@]}" rows <"$base/report"
}

# kill_under_load NAME COMMAND …: kills that member while the command writes, and sets gap to its longest pause in ms
kill_under_load() {
  "${@:2}" >"$base/report" &
  pids[load]=$!
  # A pause before the first write does not count, so wait until the command has connected.
  while kill -0 "${pids[load]}" && [ -z "$(find "/proc/${pids[load]}/fd" -lname 'socket:*' 2>/dev/null)" ]; do sleep 0.1; done
  sleep 3
  end "$1" KILL
  wait "${pids[load]}" || die 'the load failed'
  pids[load]=''
  gap=$(field gapMillis <"$base/report")
}

measure_failover() {
  local ours=() etcds=() failed=0 gap leader name i
  command -v etcd >/dev/null || die 'the row failover needs etcd: apt install etcd-server'
  build ./scripts/bench/etcd
  found "$base/cluster" 100 n1 n2 n3
  for i in $(seq "$kills"); do
    whole_cluster n1 n2 n3
    kill_under_load "$lead" "$bin/dcann" -o json bench gap --node "$(urls n1 n2 n3)" --read "$(urls "${followers[@]}")" \
      --ids "$ids" --provider "$provider" --country xz --rate 100 --duration 9s
    ours+=("$gap")
    failed=$((failed + $(field readFailed <"$base/report")))
    start_member "$base/cluster" "$lead"
    await_member "$lead"

    start_etcd
    leader=$("$bin/etcd" -node "$etcd_urls" -leader)
    for name in e1 e2 e3; do
      [ "${web[$name]}" != "$leader" ] || kill_under_load "$name" "$bin/etcd" -node "$etcd_urls" -gap -duration 9s
    done
    etcds+=("$gap")
    for name in e1 e2 e3; do end "$name" KILL; done
    say "  kill $i: ${ours[-1]} ms, etcd ${etcds[-1]} ms"
  done

  row "the longest pause of writes when the leader is killed, $kills times" '≤ 1000 ms' \
    "$(middle "${ours[@]}") ms, at most $(whole "$(printf '%s\n' "${ours[@]}" | most)") ms" \
    "etcd $(middle "${etcds[@]}") ms, at most $(whole "$(printf '%s\n' "${etcds[@]}" | most)") ms; $failed bounded reads failed"
  for name in n1 n2 n3; do end "$name" KILL; done
  rm -rf "$base/cluster" "$base/etcd"
}

# from_afar NAME PARTS: runs a benchmark of scripts/e2e/distance, or those of its parts that have commas between
from_afar() {
  local parts part
  IFS=, read -ra parts <<<"${2:-.*}"
  for part in "${parts[@]}"; do
    go_bench ./scripts/e2e/distance "$1/^$part\$" -other "$other" -passports "$small" -rounds "$rounds" \
      -duration "${duration}s" -idle "${idle}s"
    mapfile -t -O "${#rows[@]}" rows <"$base/report"
  done
}

measure_distance() { from_afar Distance "$1"; }
measure_follow() { from_afar Follow "$1"; }

[ $# -gt 0 ] || set -- resolves creates gate batch failover ${other:+compare}
for wanted; do
  [[ $wanted =~ ^(distance|follow): ]] || declare -F "measure_$wanted" >/dev/null || usage
done
for wanted; do
  say "$wanted"
  IFS=: read -r chosen_row chosen_parts <<<"$wanted"
  "measure_$chosen_row" "$chosen_parts"
done
table 'the main figures'
