# shellcheck shell=bash disable=SC2154 # it shares its variables with bench.sh
# Passports with long histories: what bench.sh --aged measures. Read by bench.sh, whose functions it uses.

build ./scripts/bench/aged
rm -rf "$base/aged"
mkdir "$base/aged"
"$bin/aged" -dcann "$bin/dcann" -dir "$base/aged" -operations "$n" -rounds "$rounds" | tee "$base/table.md"
