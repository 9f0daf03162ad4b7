# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with bench.sh
# Registries that are made once and then only copied. Read by table.sh, size.sh and traffic.sh. Each is a directory
# with data (of a stopped node), ids (identifiers of its passports) and filled (the report of dcann bench fill).

# clone FROM TO: copies such a registry. Pebble never changes a table file, so these are only linked.
clone() {
  rm -rf "$2"
  cp -al "$1/." "$2"
  find "$2" -type f ! -name '*.sst' -exec sh -c 'for f; do cp -p "$f" "$f.own" && mv "$f.own" "$f"; done' sh {} +
}

# serve_copy: starts the node on a copy of kept. Sets data, ids and provider
serve_copy() {
  clone "$kept" "$base/copy"
  data=$base/copy/data ids=$kept/ids provider=$(field provider <"$kept/filled")
  start_node "$data"
  await_node
}

# filled NAME COUNT: sets kept to a registry whose passports were made over HTTP
filled() {
  kept=$base/$1-$2
  shift
  [ ! -d "$kept" ] || return 0
  say "making $1 passports over HTTP"
  rm -rf "$kept.partial"
  mkdir "$kept.partial"
  start_node "$kept.partial/data"
  await_node
  bench fill -n "$1" --ids "$kept.partial/ids" --accreditation-key "$kept.partial/data/accreditation.pem" \
    --accept "$((10000 < $1 ? 10000 : $1))" >"$kept.partial/filled"
  finish_kept "$1"
}

by_http=$((small < 100000 ? (small + 9) / 10 : 10000))

# grown COUNT: sets kept to a registry of COUNT passports. Up to by_http are made over HTTP. A larger registry is a
# copy of the one with a tenth of its passports, to which scripts/bench/grow adds the others. The file population describes these.
grown() {
  if [ "$1" -le "$by_http" ]; then
    filled grown "$1"
    return
  fi
  if [ ! -d "$base/grown-$1" ]; then
    grown $(($1 / 10))
    say "growing a registry to $1 passports"
    build ./scripts/bench/grow
    clone "$kept" "$base/grown-$1.partial"
    kept=$base/grown-$1
    "$bin/grow" -data "$kept.partial/data" -provider "$(field provider <"$kept.partial/filled")" -n $(($1 - $1 / 10)) \
      -population "$kept.partial/population" >>"$kept.partial/ids"
    start_node "$kept.partial/data"
    await_node
    finish_kept "$1"
  fi
  kept=$base/grown-$1
}

# finish_kept COUNT: waits until the running node has published its log and compacted its files, and keeps its data
finish_kept() {
  local size
  for _ in $(seq 600); do
    size=$(curl -s "http://$http/checkpoint" | sed -n 2p)
    [ "${size:-0}" -lt "$1" ] || break
    sleep 0.1
  done
  [ "${size:-0}" -ge "$1" ] || die "the node does not publish its log: $(tail -n 5 "$base/node.log")"
  [ "$1" -le 10000 ] || settle "$node_pid"
  stop_node TERM
  mv "$kept.partial" "$kept"
}
