# shellcheck shell=bash disable=SC2154,SC1091 # it shares its variables with bench.sh
# Cost against size: what bench.sh --size measures. Read by bench.sh, whose functions it uses.

small=${small:-$((n < 100000 ? 10000 : 100000))}

. "$repository/scripts/bench/kept.sh"

# memory_for PASSPORTS: prints the node's limit in MiB. 2 GiB for ten million passports are a fifth of their state.
# A state of less than a million fits into any memory. It is the baseline, so its node gets enough to keep all its defaults.
memory_for() {
  local fifth=$(($1 * 2048 / 10000000))
  if [ -n "$memory_limit" ]; then
    echo "$memory_limit"
  elif [ "$1" -lt 1000000 ]; then
    echo 2048
  else
    echo $((fifth > 512 ? fifth : 512))
  fi
}

: >"$base/size.tsv"
for ((size = small; size <= n; size *= 10)); do
  grown $size
  say "$size passports"
  clone "$kept" "$base/copy"
  go_bench ./scripts/bench/steady Size -dir "$base/copy" -size $size -memory "$(memory_for $size)" \
    -rounds "$rounds" -duration "${duration}s"
  sed -i 's/^| //; s/ |$//; s/ | /\t/g' "$base/report"

  [ -s "$base/size.tsv" ] || head -n 1 "$base/report" >"$base/size.tsv"
  tail -n 1 "$base/report" >>"$base/size.tsv"
done
rm -rf "$base/copy"

panels='creates a second;create, µs;create, bytes to tables;lookups a second;lookup beside writes, p99 µs;restart, ms'
awk -v panels="$panels" -f "$repository/scripts/bench/chart.awk" "$base/size.tsv" >"$base/size.svg"

# The table has a column for each size.
awk -F'\t' '{ for (i = 1; i <= NF; i++) row[i] = row[i] " " $i " |" } END { for (i = 1; i in row; i++) print "|" row[i] }' "$base/size.tsv"
