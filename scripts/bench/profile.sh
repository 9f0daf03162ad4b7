# shellcheck shell=bash disable=SC2154,SC1091 # it shares its variables with bench.sh
# What bench.sh --profile writes: profiles of a leader and a follower under creates, and of the leader under frequent and
# random resolves and requests for bundles. Read by bench.sh, whose functions it uses.

[ -n "$keep$reuse" ] || die '--profile needs -k DIR, for the profiles'

small=${small:-100000}

. "$repository/scripts/bench/members.sh"

# record NAME FILE: begins a profile of this node
record() {
  curl -sSf --unix-socket "${socket[$1]}" -o "$base/$2.pprof" "http://localhost/debug/pprof/profile?seconds=$duration" &
  pids[profile $1]=$!
}

await_profile() {
  wait "${pids[profile $1]}"
  pids[profile $1]=''
}

found "$base/cluster" "$small" n1 n2 n3
whole_cluster n1 n2 n3

: >"$base/load.log"
"$bin/dcann" --registry "http://${web[$lead]}" bench write --provider "$provider" --country xz --conns 256 \
  --duration "${duration}s" --presign $((duration * 8000)) >/dev/null 2>"$base/load.log" &
pids[load]=$!
until [ -s "$base/load.log" ]; do sleep 0.1; done # it has signed its operations, or has failed
record "$lead" leader
record "${followers[0]}" follower
wait "${pids[load]}"
pids[load]=''
await_profile "$lead"
await_profile "${followers[0]}"

for load in zipf uniform 'uniform bundle'; do
  read -r dist query <<<"$load"
  record "$lead" "${query:-$dist}"
  wrk_run "${web[$lead]}" "$ids" "$dist" 32 "$duration" "$query" >/dev/null
  await_profile "$lead"
done
end_all n1 n2 n3
rm -rf "$base/cluster"

ls "$base"/*.pprof
