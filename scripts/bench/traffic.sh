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

build ./scripts/bench/traffic
for wanted; do
  if [ "$wanted" = growth ]; then grown "$small"; else grown "$n"; fi
  say "$wanted"
  clone "$kept" "$base/copy"
  [ "$wanted" != compare ] || clone "$kept" "$base/other"

  "$bin/traffic" -dcann "$bin/dcann" -dir "$base/copy" -other "$other" -other-dir "$base/other" \
    -rounds "$rounds" -duration "${duration}s" "$wanted" >"$base/report"
  cat "$base/report" >&2
  mapfile -t -O "${#rows[@]}" rows <"$base/report"
  rm -rf "$base/copy" "$base/other"
done
table "the traffic of people, $n passports"
