# shellcheck shell=bash disable=SC2154 # it shares its variables with bench.sh
# Passports with long histories: what bench.sh --aged measures. Read by bench.sh, whose functions it uses.

go_bench ./scripts/bench/aged Aged -operations "$n" -rounds "$rounds"
tee "$base/table.md" <"$base/report"
