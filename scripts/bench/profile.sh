# shellcheck shell=bash disable=SC2154,SC1091 # it shares its variables with bench.sh
# The profile that guides the compiler in a release: what bench.sh --profile writes. Read by bench.sh, whose functions
# it uses. It is of a leader and a follower, under creates, frequent and random resolves, and requests for bundles.

small=${small:-100000}
profiles=()

. "$repository/scripts/bench/members.sh"

# record NAME: begins a profile of this node
record() {
  profiles+=("$base/${#profiles[@]}.pprof")
  curl -sSf --unix-socket "${socket[$1]}" -o "${profiles[-1]}" "http://localhost/debug/pprof/profile?seconds=$duration" &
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
record "$lead"
record "${followers[0]}"
wait "${pids[load]}"
pids[load]=''
await_profile "$lead"
await_profile "${followers[0]}"

for load in zipf uniform 'uniform bundle'; do
  read -r dist query <<<"$load"
  record "$lead"
  wrk_run "${web[$lead]}" "$ids" "$dist" 32 "$duration" "$query" >/dev/null
  await_profile "$lead"
done
end_all n1 n2 n3
rm -rf "$base/cluster"

mkdir -p "$repository/scripts/release"
go tool pprof -proto -symbolize none "${profiles[@]}" >"$base/cpu.pprof"
mv "$base/cpu.pprof" "$repository/scripts/release/cpu.pprof"
say 'wrote scripts/release/cpu.pprof'
