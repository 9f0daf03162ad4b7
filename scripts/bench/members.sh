# How to run several nodes on this machine. Read by the scripts beside it.

declare -A address=() web=() socket=() taken=()

# next_port: sets port to one that nobody listens on, below those that the system gives away by itself
next_port() {
  while :; do
    port=$((20000 + RANDOM % 12000))
    [ -z "${taken[$port]:-}" ] || continue
    taken[$port]=1
    (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || return 0
  done
}

# plan NAME DATA: gives a node its addresses
plan() {
  next_port; address[$1]=127.0.0.1:$port
  next_port; web[$1]=127.0.0.1:$port
  socket[$1]=$2/admin.sock
}

planned() { echo "$1=${address[$1]},${web[$1]}"; }
urls() { local name list=(); for name in "$@"; do list+=("http://${web[$name]}"); done; (IFS=,; echo "${list[*]}"); }

# start_member DIR NAME: the variable member_program can name another dcann
start_member() {
  rm -f "$base/$2.ready"
  "${member_program:-$bin/dcann}" serve --config "$1/$2/node.yaml" --ready-file "$base/$2.ready" >>"$base/$2.log" 2>&1 &
  pids[$2]=$!
}

await_member() {
  for _ in $(seq 1200); do
    [ ! -s "$base/$1.ready" ] || return 0
    kill -0 "${pids[$1]}" 2>/dev/null || break
    sleep 0.1
  done
  tail -n 20 "$base/$1.log" >&2
  die "node $1 does not start"
}

# operate NAME COMMAND …: an operator's command, told to that node
operate() { "$bin/dcann" -o json cluster "$2" --admin "unix:${socket[$1]}" "${@:3}"; }

# whole_cluster NAME …: waits until these are all members and healthy; sets lead and followers
whole_cluster() {
  local name healthy
  for _ in $(seq 1200); do
    for name in "$@"; do
      operate "$name" status >"$base/status" 2>/dev/null || continue
      lead=$(field leader <"$base/status")
      healthy=$(grep -c '"healthy": true' "$base/status") || true
      if [ "$healthy" = $# ] && [ -n "${web[$lead]:-}" ]; then
        followers=()
        for name in "$@"; do [ "$name" = "$lead" ] || followers+=("$name"); done
        return 0
      fi
    done
    sleep 0.1
  done
  cat "$base/status" >&2
  die "nodes $* do not become one healthy cluster"
}

member_pids() { local name; for name in "$@"; do echo "${pids[$name]}"; done; }

# found DIR PASSPORTS NAME …: these nodes found a registry, and get passports. Sets lead, followers, ids and provider
found() {
  local name nodes=()
  rm -rf "$1"
  for name in "${@:3}"; do
    rm -f "$base/$name.log"
    plan "$name" "$1/$name/data"
    nodes+=(--node "$(planned "$name")")
  done
  "${member_program:-$bin/dcann}" cluster init --dir "$1" --country xz "${nodes[@]}" >/dev/null
  for name in "${@:3}"; do start_member "$1" "$name"; done
  for name in "${@:3}"; do await_member "$name"; done
  whole_cluster "${@:3}"
  ids=$1/ids
  bench_at "${web[$lead]}" fill -n "$2" --ids "$ids" --accreditation-key "$1/accreditation.pem" --accept "$((100 < $2 ? 100 : $2))" >"$base/report"
  provider=$(field provider <"$base/report")
}

# start_etcd: three members of etcd, with nothing in them. Sets etcd_urls, and pids of e1, e2 and e3
start_etcd() {
  local name cluster=() clients=()
  for name in e1 e2 e3; do
    next_port; address[$name]=http://127.0.0.1:$port
    next_port; web[$name]=http://127.0.0.1:$port
    cluster+=("$name=${address[$name]}") clients+=("${web[$name]}")
  done
  rm -rf "$base/etcd"
  for name in e1 e2 e3; do
    etcd --name "$name" --data-dir "$base/etcd/$name" --logger zap --initial-cluster "$(IFS=,; echo "${cluster[*]}")" \
      --listen-peer-urls "${address[$name]}" --initial-advertise-peer-urls "${address[$name]}" \
      --listen-client-urls "${web[$name]}" --advertise-client-urls "${web[$name]}" >"$base/$name.log" 2>&1 &
    pids[$name]=$!
  done
  etcd_urls=$(IFS=,; echo "${clients[*]}")
}

# etcd_puts: prints the processor time of all members for a put of 600 bytes, in µs, and puts a second
etcd_puts() {
  local before after
  before=$(ticks $(member_pids e1 e2 e3))
  "$bin/etcd" -node "$etcd_urls" -duration "${duration}s" >"$base/report" || die "etcd does not answer: $(tail -n 3 "$base/e1.log")"
  after=$(ticks $(member_pids e1 e2 e3))
  errorless "$base/report"
  echo "$(per_request $((after - before)) "$base/report") $(field perSecond <"$base/report")"
}
