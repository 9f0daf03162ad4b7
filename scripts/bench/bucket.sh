# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with bench.sh
# The rows of bench.sh --table about backups in a bucket. Read by table.sh, after changes.sh and gate.sh.

# ask_minio METHOD PATH: sends a signed request without a body
ask_minio() {
  curl -sSf -o /dev/null --aws-sigv4 aws:amz:us-east-1:s3 --user "$MINIO_ROOT_USER:$MINIO_ROOT_PASSWORD" -X "$1" "http://$minio_host/$2"
}

# timed NAME ARGUMENT …: runs dcann, and adds a line with its seconds and its peak of memory in KiB to the file NAME.cost
timed() {
  sync -f . # so that no command pays for the writes of the one before
  command time -a -o "$1.cost" -f '%e %M' "$bin/dcann" "${@:2}" 2>"$base/said" || die "$(cat "$base/said")"
}

# round_trip NAME DESTINATION: backs up to an empty destination, and restores from there. Sets stored to the backup
round_trip() {
  stored=$(timed "backup-$1" backup --admin "unix:$data/admin.sock" --timeout 1h --min-free 0 \
    --recipients-file "$base/recipient" --dir "$2")
  timed "restore-$1" restore --config restored.yaml --identity "$base/identity" "$2"
  rm -rf restored
  say "  $1 (s, KiB): backup $(tail -n 1 "backup-$1.cost"), restore $(tail -n 1 "restore-$1.cost")"
}

# peak_of NAME: the most memory in the file NAME.cost, in MiB
peak_of() { awk '{print int($2 / 1024)}' "$1.cost" | most; }

# cost_rows COMMAND
cost_rows() {
  local in_bucket in_directory bucket_peak directory_peak
  mapfile -t in_bucket < <(cut -d' ' -f1 "$1-bucket.cost")
  mapfile -t in_directory < <(cut -d' ' -f1 "$1-directory.cost")
  row "time of an encrypted $1 of $n passports, MinIO against a directory" '≤ 1.5' "$(paired in_bucket in_directory)" \
    "$(column 1 "${in_bucket[@]}") and $(column 1 "${in_directory[@]}") s"

  bucket_peak=$(peak_of "$1-bucket")
  directory_peak=$(peak_of "$1-directory")
  row 'its additional memory' '≤ 256 MiB' "$((bucket_peak - directory_peak)) MiB" "at most $bucket_peak and $directory_peak MiB"
}

full_backup_rows() {
  local stored
  printf 'data: restored\nadmin: off\n' >restored.yaml
  mkdir directory
  ask_minio PUT full

  for _ in $(seq "$rounds"); do
    round_trip bucket s3://full
    ask_minio DELETE "${stored#s3://}"
    round_trip directory "$PWD/directory"
    rm "$stored"
  done
  cost_rows backup
  cost_rows restore
}

# start_week FILES: fills s3://week with so many change files for each node and day. Sets proxy, which logs to the file requests
start_week() {
  local last
  creates $((7 * $1)) 1 # a Raft entry for each file
  last=$(back_up --dir "$base/backups" --changes | tail -n 1)

  next_port
  proxy=127.0.0.1:$port
  "$bin/week" -minio "$minio_host" -listen "$proxy" -data "$data" -last "$last" -per-day "$1" >>requests &
  pids[week]=$!
  until curl -sf -o /dev/null "http://$proxy/minio/health/live"; do
    kill -0 "${pids[week]}" 2>/dev/null || die 'the week of files cannot be made'
    sleep 0.5
  done
}

requests_row() {
  local per_day=$((small < 14400 ? (small + 9) / 10 : 1440)) proxy stored counts=()
  start_week "$per_day"

  for _ in $(seq "$rounds"); do
    creates 10 1
    : >requests
    stored=$(DCANN_BACKUP_ENDPOINT=http://$proxy back_up --dir s3://week --changes)
    [[ $stored == s3://week/changes-* ]] || die "the command did not continue the week's files: $(cat "$base/said")"
    counts+=("$(wc -l <requests)")
  done

  cat requests >&2
  row "requests for a change file, beside $((3 * 7 * (per_day + 1))) files of a week" '≤ 5' \
    "$(printf '%s\n' "${counts[@]}" | most)" "in each round: ${counts[*]}"
  end week
}

measure_bucket() {
  command -v minio >/dev/null || die 'the row bucket needs MinIO: put minio on PATH'
  type -P time >/dev/null || die 'the row bucket needs GNU time: apt install time'
  build ./scripts/bench/week
  serve_backed_up "$n"

  rm -rf "$base/bucket"
  mkdir "$base/bucket"
  cd "$base/bucket" || exit
  start_minio
  local -x DCANN_BACKUP_ENDPOINT=http://$minio_host AWS_REGION='' AWS_DEFAULT_REGION=''
  local -x AWS_ACCESS_KEY_ID=$MINIO_ROOT_USER AWS_SECRET_ACCESS_KEY=$MINIO_ROOT_PASSWORD AWS_SESSION_TOKEN=''
  [ "$n" -le 10000 ] || settle "$node_pid"

  full_backup_rows
  requests_row

  end minio KILL
  stop_node KILL
  unset MINIO_ROOT_USER MINIO_ROOT_PASSWORD
  cd "$OLDPWD" || exit
  rm -rf "$base/bucket" "$base/copy" "$base/backups"
}
