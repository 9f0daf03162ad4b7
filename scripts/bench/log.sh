# What the log and the map cost, and how fast proofs are served (DESIGN 15): what bench.sh --log measures. Read by
# bench.sh, whose functions it uses. No setting turns the log off. So the reference is a build that stays at the level
# before it, and does not follow the journal.

small=${small:-20000}
. "$repository/scripts/bench/members.sh"

build_reference() {
  local state=$repository/registry/state
  mkdir -p "$bin/on" "$bin/off"
  ln -f "$bin/dcann" "$bin/on/dcann"
  sed 's/^\(\tMaxLevel *= \)[0-9]*/\1LogLevel - 1/' "$state/level.go" >"$bin/off/level.go"
  sed '/^func (s \*Store) FollowLog/a return false, nil' "$state/log.go" >"$bin/off/log.go"
  if cmp -s "$state/level.go" "$bin/off/level.go" || cmp -s "$state/log.go" "$bin/off/log.go"; then
    die 'registry/state has changed: log.sh cannot take the log out'
  fi
  printf '{"Replace":{"%s":"%s","%s":"%s"}}' "$state/level.go" "$bin/off/level.go" "$state/log.go" "$bin/off/log.go" >"$bin/off/overlay.json"
  go build -C "$repository" -overlay "$bin/off/overlay.json" -o "$bin/off/dcann" ./cmd/dcann
}

declare -A members=() providers=()

# found BUILD COUNT: starts a registry of so many nodes of the build on or off, and fills it
found() {
  local dir=$base/$1 name nodes=()
  rm -rf "$dir" "$dir.ids"
  members[$1]=$(seq -f "$1%g" "$2")
  for name in ${members[$1]}; do plan "$name" "$dir/$name/data"; nodes+=(--node "$(planned "$name")"); done
  "$bin/dcann" cluster init --dir "$dir" --country xz "${nodes[@]}" >/dev/null
  for name in ${members[$1]}; do bin=$bin/$1 start_member "$dir" "$name"; done
  for name in ${members[$1]}; do await_member "$name"; done
  whole_cluster ${members[$1]}
  bench_at "${web[$lead]}" fill -n "$small" --ids "$dir.ids" --accreditation-key "$dir/accreditation.pem" --accept "$((10000 < small ? 10000 : small))" >"$base/report"
  providers[$1]=$(field provider <"$base/report")
}

# cost BUILD: µs of processor time for a create
cost() {
  whole_cluster ${members[$1]}
  provider=${providers[$1]} create_cost "${web[$lead]}" $(member_pids ${members[$1]}) | cut -d' ' -f1
}

writes() {
  local with=() without=() i
  for i in $(seq "$rounds"); do
    if ((i % 2)); then # neither is always the first
      with+=("$(cost on)") without+=("$(cost off)")
    else
      without+=("$(cost off)") with+=("$(cost on)")
    fi
    say "  round $i: ${with[-1]} µs with the log, ${without[-1]} µs without"
  done
  row "processor time of a create on $1, log on against off" '≤ 1.15 ×' "$(paired with without) ×" \
    "$(whole "$(column 1 "${with[@]}")") µs against $(whole "$(column 1 "${without[@]}")") µs"
}

bundles() {
  local all=()
  for _ in $(seq "$rounds"); do all+=("$(wrk_run "${web[on1]}" "$base/on.ids" zipf 16 "$duration" bundle)"); done
  row 'bundles of passports with one accepted strand' '' "$(whole "$(column 1 "${all[@]}")")/s" 'one node, 16 connections'
}

build_reference
found on 1
found off 1
bundles
writes 'one node'
end on1
end off1
found on 3
found off 3
writes 'three nodes'
table "$small passports at the start"
