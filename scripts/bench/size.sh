# shellcheck shell=bash disable=SC2154,SC1091 # it shares its variables with bench.sh
# Cost against size: what bench.sh --size measures. Read by bench.sh, whose functions it uses.

small=${small:-$((n < 100000 ? 10000 : 100000))}

. "$repository/scripts/bench/kept.sh"

# memory_for PASSPORTS: prints the node's limit in MiB. 2 GiB for ten million passports are a fifth of their state.
memory_for() {
  local fifth=$(($1 * 2048 / 10000000))
  echo "${memory_limit:-$((fifth > 512 ? fifth : 512))}"
}

build ./scripts/bench/steady
: >"$base/size.tsv"
for ((size = small; size <= n; size *= 10)); do
  grown $size
  say "$size passports"
  clone "$kept" "$base/copy"
  "$bin/steady" -dcann "$bin/dcann" -dir "$base/copy" -size $size -memory "$(memory_for $size)" \
    -rounds "$rounds" -duration "${duration}s" >"$base/report"

  [ -s "$base/size.tsv" ] || head -n 1 "$base/report" >"$base/size.tsv"
  tail -n 1 "$base/report" >>"$base/size.tsv"
done
rm -rf "$base/copy"

awk -f "$repository/scripts/bench/chart.awk" "$base/size.tsv" >"$base/size.svg"

# The table has a column for each size.
awk -F'\t' '{ for (i = 1; i <= NF; i++) row[i] = row[i] " " $i " |" } END { for (i = 1; i in row; i++) print "|" row[i] }' "$base/size.tsv"
