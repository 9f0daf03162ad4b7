# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with bench.sh
# The rows of bench.sh --table about change files. Read by table.sh.

back_up() {
  "$bin/dcann" backup --admin "unix:$data/admin.sock" --timeout 1h --min-free 0 --recipients-file "$base/recipient" "$@" 2>"$base/said" ||
    die "$(cat "$base/said")"
}

# serve_backed_up COUNT: starts a registry of that size, and sets night to its encrypted backup in $base/backups
serve_backed_up() {
  command -v age-keygen >/dev/null || die 'this row needs age: apt install age'
  rm -rf "$base/backups" "$base/identity"
  mkdir "$base/backups"
  age-keygen -o "$base/identity" 2>/dev/null
  age-keygen -y "$base/identity" >"$base/recipient"

  grown "$1"
  serve_copy
  night=$(back_up --dir "$base/backups")
}

# creates COUNT CONNECTIONS
creates() {
  bench write --provider "$provider" --country xz --conns "$2" --duration 1h --presign "$1" --seed "$RANDOM-$RANDOM" >"$base/report" 2>/dev/null
  errorless "$base/report"
}

# A clock tick is too coarse for one file.
node_millis() { awk '{sum += $1} END {print sum / 1e6}' "/proc/$node_pid"/task/*/schedstat; }

# file_cost: writes the same change file ROUNDS times. Prints the milliseconds of processor time that the node and the
# command use for it, and its bytes.
file_cost() {
  local TIMEFORMAT='%3U %3S' before all=()
  for _ in $(seq "$rounds"); do
    rm -f "$base/backups"/changes-*
    before=$(node_millis)
    { time back_up --dir "$base/backups" --changes >/dev/null; } 2>"$base/time"
    all+=("$(awk -v before="$before" -v after="$(node_millis)" '{print after - before + 1000 * ($1 + $2)}' "$base/time")")
  done
  echo "$(middle "${all[@]}") $(stat -c %s "$base/backups"/changes-*)"
}

measure_changes() {
  local writes=$((small < 3000 ? small : 3000)) size millis=() bytes=() line
  for size in "$small" "$n"; do
    serve_backed_up "$size"
    creates "$writes" 1
    [ "$size" -le 10000 ] || settle "$node_pid"
    line=$(file_cost)
    millis+=("${line% *}")
    bytes+=("${line#* }")
    stop_node KILL
  done

  row "processor time of a file of $writes changes, $n passports against $small" '≤ 1.5' \
    "$(ratio "${millis[1]}" "${millis[0]}")" "${millis[1]} and ${millis[0]} ms"
  row 'its bytes' '≤ 1.5' "$(ratio "${bytes[1]}" "${bytes[0]}")" "${bytes[1]} and ${bytes[0]}"
  rm -rf "$base/copy" "$base/backups"
}

# restore_cost [FLAG …]: restores night. Prints the seconds, the seconds of processor time, and the peak of memory in MiB.
restore_cost() {
  printf 'data: restored\nadmin: off\n' >"$base/restored.yaml"
  command time -o "$base/time" -f '%e %U %S %M' \
    "$bin/dcann" restore --config "$base/restored.yaml" --identity "$base/identity" "$@" "$night" 2>"$base/said" || die "$(cat "$base/said")"
  rm -rf "$base/restored"
  awk '{print $1, $2 + $3, int($4 / 1024)}' "$base/time"
}

# Each round adds a file with half as many creates as the registry had passports, and replays all files so far.
measure_replay() {
  local count=$((small / 2)) i before used=0 accepted=() replayed=() peaks=() alone with rate cost
  type -P time >/dev/null || die 'the row replay needs GNU time: apt install time'
  serve_backed_up "$small"
  alone=$(restore_cost)

  for i in $(seq "$rounds"); do
    before=$(ticks "$node_pid")
    creates "$count" 256
    accepted+=("$(field perSecond <"$base/report")")
    [ "$small" -le 10000 ] || settle "$node_pid"
    used=$((used + $(ticks "$node_pid") - before))
    back_up --dir "$base/backups" --changes >/dev/null

    with=$(restore_cost --changes "$base/backups")
    read -r rate cost < <(awk -v n=$((i * count)) '{print ($1 > $4 ? n / ($1 - $4) : 0), ($2 - $5) * 1e6 / n}' <<<"$with $alone")
    replayed+=("$rate")
    peaks+=("${with##* }")
    say "  round $i: accepted ${accepted[-1]}/s, replayed $rate/s at $cost µs, in ${peaks[-1]} MiB"
  done

  used=$(micros "$used" $((rounds * count)))
  row 'replayed creates against those that one node accepts, 256 connections' '≥ 2' "$(paired replayed accepted)" \
    "$(middle "${replayed[@]}")/s of $(middle "${accepted[@]}")/s; $(whole "$cost") and $(whole "$used") µs of processor time"
  row "memory of the replay, with $count more creates in each round" 'bounded' "${peaks[-1]} MiB" "${peaks[*]} MiB"
  stop_node KILL
  rm -rf "$base/copy" "$base/backups"
}
