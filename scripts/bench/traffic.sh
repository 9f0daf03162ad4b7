# shellcheck shell=bash disable=SC2154,SC1091 # it shares its variables with bench.sh
# Single writes and erasure: what bench.sh --traffic measures. Read by bench.sh, whose functions it uses.

small=${small:-100000}

. "$repository/scripts/bench/kept.sh"

[ $# -gt 0 ] || set -- writes growth erasure ${other:+compare}
for wanted; do
  case $wanted in
    writes | growth | erasure) ;;
    compare) [ -n "$other" ] || die 'the row compare needs another dcann: give it with -c' ;;
    *) usage ;;
  esac
done

for wanted; do
  if [ "$wanted" = growth ]; then grown "$small"; else grown "$n"; fi
  say "$wanted"
  clone "$kept" "$base/copy"
  if [ "$wanted" = compare ]; then
    # Linked files would share their pages in the system's cache, so one node would read from the other's memory.
    rm -rf "$base/other"
    cp -a "${other_base:-$base}/grown-$n/." "$base/other"
  fi

  go_bench ./scripts/bench/traffic "Traffic/$wanted" -dir "$base/copy" -other "$other" -other-dir "$base/other" \
    -memory "${memory_limit:-0}" -rounds "$rounds" -duration "${duration}s"
  mapfile -t -O "${#rows[@]}" rows <"$base/report"
  rm -rf "$base/copy" "$base/other"
done
table "the traffic of people, $n passports${memory_limit:+, a limit of $memory_limit MiB}"
