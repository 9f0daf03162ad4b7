# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with bench.sh
# The rows of creates on three nodes: beside etcd, beside their own cryptography, and beside another dcann. Read by table.sh.

round_size=$((duration * 2000)) # a count, so that two clusters flush and compact in the same rounds
declare -A provider_of=() # by the letter with which the names of a cluster's nodes begin

# start_three LETTER PROGRAM: founds a cluster of the nodes LETTER1 to LETTER3
start_three() {
  member_program=$2 found "$base/cluster-$1" 100 "$1"{1,2,3}
  provider_of[$1]=$provider
}

# busy_creates LETTER: prints what write_cost does, for that cluster.
busy_creates() {
  local members
  whole_cluster "$1"{1,2,3}
  mapfile -t members < <(member_pids "$1"{1,2,3})
  provider=${provider_of[$1]} duration=$((duration * 10)) write_cost "${web[$lead]}" $round_size "${members[@]}"
}

# lone_create LETTER: prints the median latency in µs of creates that come one at a time
lone_create() {
  whole_cluster "$1"{1,2,3}
  bench_at "${web[$lead]}" write --provider "${provider_of[$1]}" --country xz --conns 1 --duration "${duration}s" \
    --presign $((duration * 100)) >"$base/report" 2>/dev/null
  errorless "$base/report"
  field p50Micros <"$base/report"
}

# profiled_creates LETTER: is busy_creates, but also prints the µs that a create's signature, keys and hashes take on all three
# nodes, according to their profiles. The encryption between the nodes does not count.
profiled_creates() {
  local name pid cost profiles=()
  for name in "$1"{1,2,3}; do
    curl -sf --unix-socket "${socket[$name]}" -o "$base/$name.pprof" "http://node/debug/pprof/profile?seconds=$((2 * duration + 4))" &
    profiles+=($!)
  done
  cost=$(busy_creates "$1") || exit
  for pid in "${profiles[@]}"; do wait "$pid" || die 'a node gives no profile'; done

  go tool pprof -top -nodefraction 0 -symbolize none -unit us -focus '25519|nistec|sha256|sha512' "$base/$1"{1,2,3}.pprof |
    awk -v cost="$cost" -v count=$round_size '/^Showing nodes/ {print cost, $5 / count; found = 1} END {exit !found}'
}

compare_creates() {
  local ours=() theirs=() our_lone=() their_lone=() turns=(o n) name i
  local -A busy lone
  start_three n "$bin/dcann"
  start_three o "$other"
  for i in $(seq "$rounds"); do
    turns=("${turns[1]}" "${turns[0]}")
    for name in "${turns[@]}"; do busy[$name]=$(busy_creates "$name"); done
    for name in "${turns[@]}"; do lone[$name]=$(lone_create "$name"); done

    ours+=("${busy[n]% *}") our_lone+=("${lone[n]}")
    theirs+=("${busy[o]% *}") their_lone+=("${lone[o]}")
    say "  round $i (µs): ${ours[-1]} against ${theirs[-1]}; alone ${our_lone[-1]} against ${their_lone[-1]}"
  done

  row 'processor time of a create on three nodes, against the other dcann' '≤ 1.1' "$(paired ours theirs)" \
    "$(middle "${ours[@]}") µs against $(middle "${theirs[@]}") µs"
  row 'latency of a lone create, against the other dcann' '≤ 1.05' "$(paired our_lone their_lone)" \
    "$(middle "${our_lone[@]}") µs against $(middle "${their_lone[@]}") µs"

  for name in {n,o}{1,2,3}; do end "$name" KILL; done
  rm -rf "$base"/cluster-{n,o}
}

measure_creates() {
  local ours=() our_rates=() puts=() put_rates=() cryptography=() line micros rate part i
  command -v etcd >/dev/null || die 'the row creates needs etcd: apt install etcd-server'
  build ./scripts/bench/etcd
  start_etcd
  start_three n "$bin/dcann"
  for i in $(seq "$rounds"); do
    line=$(profiled_creates n)
    read -r micros rate part <<<"$line"
    ours+=("$micros") our_rates+=("$rate") cryptography+=("$part")
    line=$(etcd_puts)
    puts+=("${line% *}") put_rates+=("${line#* }")
    say "  round $i (µs, a second): ${ours[-1]} ${our_rates[-1]}; etcd $line"
  done

  micros=$(middle "${ours[@]}")
  row "creates on three nodes against etcd's puts of 600 bytes, 256 connections" '' "$(paired our_rates put_rates)" \
    "$(middle "${our_rates[@]}")/s of $(middle "${put_rates[@]}")/s; $micros and $(middle "${puts[@]}") µs of processor time"
  row "the share of cryptography in a create's processor time" '' "$(paired cryptography ours)" \
    "$(middle "${cryptography[@]}") of $micros µs"

  for i in {n,e}{1,2,3}; do end "$i" KILL; done
  rm -rf "$base/cluster-n" "$base/etcd"
}
