# How to run several nodes on this machine. Read by three.sh and log.sh.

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

# start_member DIR NAME [flag …]
start_member() {
  rm -f "$base/$2.ready"
  "$bin/dcann" serve --config "$1/$2/node.yaml" --ready-file "$base/$2.ready" "${@:3}" >>"$base/$2.log" 2>&1 &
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
