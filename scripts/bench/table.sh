# shellcheck shell=bash disable=SC2154,SC2034,SC1091 # it shares its variables with bench.sh
# The first table of docs/performance.md: what bench.sh --table measures. Read by bench.sh, whose functions it uses.
# This program, an earlier release and the reference run side by side, and get the same load by turns.

small=${small:-400000}
release=2f6334b

. "$repository/scripts/bench/members.sh"
. "$repository/scripts/bench/kept.sh"

middle() { whole "$(printf '%s\n' "$@" | median)"; }

# start_readers: both programs serve copies of a registry that the release has filled
start_readers() {
  filled filled "$small" "$earlier"
  clone "$kept" "$base/earlier"
  plan earlier "$base/earlier/data"
  rm -f "$base/earlier.ready"
  "$earlier" serve --dev --country xz --data "$base/earlier/data" --http "${web[earlier]}" --ready-file "$base/earlier.ready" \
    >"$base/earlier.log" 2>&1 &
  pids[earlier]=$!
  serve_copy
  await_member earlier
  [ "$small" -le 10000 ] || settle "$node_pid" "${pids[earlier]}"
}

stop_readers() {
  stop_node TERM
  end earlier
  rm -rf "$base/copy" "$base/earlier"
}

measure_hot() {
  local ours=() bare=() theirs=() i
  build ./scripts/bench/echo
  start_readers
  start_echo "$ids"
  head -n 1 "$ids" >"$base/hot.ids"
  for i in $(seq "$rounds"); do
    ours+=("$(wrk_run "$http" "$base/hot.ids" uniform 32 "$duration")")
    bare+=("$(wrk_run "$echo_http" "$base/hot.ids" uniform 32 "$duration")")
    theirs+=("$(wrk_run "${web[earlier]}" "$base/hot.ids" uniform 32 "$duration")")
    say "  round $i: ${ours[-1]}/s, bare handler ${bare[-1]}/s, $release ${theirs[-1]}/s"
  done
  row 'hot resolve against the bare handler' '≥ 0.93' "$(paired ours bare)" \
    "$(middle "${ours[@]}")/s of $(middle "${bare[@]}")/s; $release has $(paired theirs bare)"
  end echo
  stop_readers
}

measure_random() {
  local ours=() theirs=() i
  start_readers
  wrk_run "$http" "$ids" uniform 32 "$probe" >/dev/null
  wrk_run "${web[earlier]}" "$ids" uniform 32 "$probe" >/dev/null
  for i in $(seq "$rounds"); do
    ours+=("$(resolve_cost "$http" "$ids" "$node_pid")")
    theirs+=("$(resolve_cost "${web[earlier]}" "$ids" "${pids[earlier]}")")
    say "  round $i: ${ours[-1]} µs, $release ${theirs[-1]} µs"
  done
  row "processor time of a random resolve, $small passports" "≤ 0.6 of $release's" "$(paired ours theirs)" \
    "$(middle "${ours[@]}") µs of $(middle "${theirs[@]}") µs"
  stop_readers
}

# creates_at PROVIDER NAME …: write_cost at the leader of these nodes
creates_at() {
  local provider=$1 members
  whole_cluster "${@:2}"
  mapfile -t members < <(member_pids "${@:2}")
  write_cost "${web[$lead]}" $((duration * 10000)) "${members[@]}"
}

measure_creates() {
  local ours=() our_rates=() theirs=() their_rates=() puts=() put_rates=() our_provider their_provider line i
  command -v etcd >/dev/null || die 'the row creates needs etcd: apt install etcd-server'
  build ./scripts/bench/etcd
  start_etcd
  dcann=$earlier found "$base/earlier" 100 o1 o2 o3
  their_provider=$provider
  found "$base/cluster" 100 n1 n2 n3
  our_provider=$provider
  for i in $(seq "$rounds"); do
    line=$(creates_at "$our_provider" n1 n2 n3)
    ours+=("${line% *}") our_rates+=("${line#* }")
    line=$(etcd_puts)
    puts+=("${line% *}") put_rates+=("${line#* }")
    line=$(creates_at "$their_provider" o1 o2 o3)
    theirs+=("${line% *}") their_rates+=("${line#* }")
    say "  round $i (µs, a second): ${ours[-1]} ${our_rates[-1]}; etcd ${puts[-1]} ${put_rates[-1]}; $release $line"
  done
  row "creates a second on three nodes against etcd's puts" '≥ 1.0' "$(paired our_rates put_rates)" \
    "$(middle "${our_rates[@]}")/s of $(middle "${put_rates[@]}")/s; $release has $(paired their_rates put_rates)"
  row 'processor time of a create on three nodes' "≤ 0.65 of $release's" "$(paired ours theirs)" \
    "$(middle "${ours[@]}") µs of $(middle "${theirs[@]}") µs; a put takes $(middle "${puts[@]}") µs"
  for i in n1 n2 n3 o1 o2 o3 e1 e2 e3; do end "$i" KILL; done
  rm -rf "$base/cluster" "$base/earlier" "$base/etcd"
}

measure_batch() {
  local size=$((small < 10000 ? small : 10000)) ours theirs share used
  build ./scripts/countries
  (cd "$repository" && "$bin/countries" -binary "$bin/dcann" -against "$earlier" -n $size -rounds "$rounds") >"$base/report"
  # Its first row is the time of the answer, and its second the processor time.
  read -r ours theirs share used < <(awk -F'|' '/^\|/ && !n++ {printf "%s %s %s ", $3+0, $4+0, $5+0} n == 2 {print $5+0; exit}' "$base/report")
  row "a cold batch of $size at a resolver" "≤ 0.33 of $release's" "$share" "$ours s of $theirs s; $used of its processor time"
}

measure_restart() {
  local killed
  grown "$n"
  serve_copy
  restarts "$data" "$ids" KILL
  killed=$first_read
  restarts "$data" "$ids" TERM
  row "restart with $n passports, to the first read" '≤ 2000 ms' "$(whole "$killed") ms" \
    "after kill -9; $(whole "$first_read") ms after a graceful stop"
  stop_node KILL
  rm -rf "$base/copy"
}

[ $# -gt 0 ] || set -- hot random creates batch restart
for wanted; do declare -F "measure_$wanted" >/dev/null || usage; done
build ./scripts/bench/earlier
earlier=$(cd "$repository" && "$bin/earlier" $release)
for wanted; do
  say "$wanted"
  "measure_$wanted"
done
table "against $release"
