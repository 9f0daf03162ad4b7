# shellcheck shell=bash disable=SC2154,SC1091 # it shares its variables with bench.sh
# Cost against size: what bench.sh --size measures. Read by bench.sh, whose functions it uses.

small=${small:-10000}

. "$repository/scripts/bench/kept.sh"

# measure_round: adds to lines what a fresh copy of kept costs: µs of a resolve and of a create, ms of a restart, MiB
measure_round() {
  local resolve create memory began
  serve_copy
  wrk_run "$http" "$ids" uniform 32 "$probe" >/dev/null
  resolve=$(resolve_cost "$http" "$ids" "$node_pid")
  memory=$(resident)
  create=$(write_cost "$http" $((duration * 2000)) "$node_pid") # few, so that a small registry stays small
  stop_node KILL
  began=$(date +%s%N)
  start_node "$data"
  lines+=("$resolve ${create% *} $(bench first --id "$(head -n 1 "$ids")" --since "$began" --patience 300s) $memory")
  stop_node KILL
  say "  ${lines[-1]}"
}

printf '%s\t' passports 'random resolve, µs' 'create, µs' 'restart, ms' 'memory, MiB' >"$base/size.tsv"
echo 'disk, bytes a passport' >>"$base/size.tsv"
for ((size = small; size <= n; size *= 10)); do
  grown $size
  say "$size passports"
  cat "$kept"/data/state/*.sst >/dev/null # into the page cache, as far as it reaches
  lines=()
  for _ in $(seq "$rounds"); do measure_round; done
  {
    printf '%s\t' $size
    for i in 1 2 3 4; do printf '%.0f\t' "$(column $i "${lines[@]}")"; done
    echo $(($(du -sb "$kept/data/state" | cut -f1) / size))
  } >>"$base/size.tsv"
done
rm -rf "$base/copy"
awk -f "$repository/scripts/bench/chart.awk" "$base/size.tsv" >"$base/size.svg"
sed 's/\t/ | /g; s/.*/| & |/' "$base/size.tsv"
