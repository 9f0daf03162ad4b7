# The suites. Most are a list of directories in scripts/e2e, and their short form is -short. .ci/run reads this file.
# shellcheck shell=bash disable=SC2154 # .ci/run sets cache, form, seed and work

declare -A directories=(
  [manuals]='manual programs'
  [clients]='javascript interop logins recipes'
  [operations]='runbook deploy dependencies memory'
  [upgrades]='compat released'
  [faults]='chaos life hostile lies'
  [federation]='countries distance'
)

# suite NAME runs a suite, or a directory of scripts/e2e, in the form $form.
suite() {
  local function=run_${1//-/_}
  if declare -F "$function" >/dev/null; then "$function"; else e2e "$1"; fi
}

# e2e NAME [FLAG...] tests the directories of a suite one at a time, since each fills the machine with its servers.
e2e() {
  local directory packages=()
  for directory in ${directories[$1]:-$1}; do packages+=("./scripts/e2e/$directory/..."); done
  SEED=$seed go_test -tags e2e -p 1 "${packages[@]}" "${@:2}"
}

# go_test ARGUMENT... runs go test, and keeps the result of each test for the report. Go's test cache would not see the
# files that a test's programs read.
go_test() {
  local flags=(-json -count 1 -timeout 90m)
  [ "$form" = whole ] || flags+=(-short)
  gotestsum --format pkgname --format-hide-empty-pkg --jsonfile "$(mktemp "$work/XXXX.tests")" --raw-command -- \
    "${prefix[@]}" go test "${flags[@]}" "$@"
}

# from_readme PATTERN runs the command with which a line of the README begins.
from_readme() {
  local command
  command=$(grep -m1 -oE "^$1" README.md) || fail "no line of README.md begins with $1"
  echo "$command ${*:2}"
  "${prefix[@]}" bash -c "$command ${*:2}"
}

# packages_with PREFIX lists the packages whose tests have a function that begins with PREFIX.
packages_with() { files '*_test.go' | xargs grep -l "^func $1" | xargs -n1 dirname | sort -u | sed 's,^,./,'; }

# in_memory COMMAND... runs a function of this file. It keeps the temporary files of the tests in memory, where linking
# and making files cost less. No test needs that.
prefix=()
in_memory() {
  # shellcheck disable=SC2016 # the inner shell expands it
  local prefix=(env "TMPDIR=$work/tmp" unshare --mount sh -c 'mount --mkdir -t tmpfs tmpfs "$TMPDIR" && exec "$@"' sh)
  "$@"
}

# The tests beside the product's code.

# The tag adds the second tier to the first.
run_unit() {
  if [ "$form" = short ]; then
    GOFLAGS="$GOFLAGS -count=1 -timeout=60m" in_memory from_readme 'CGO_ENABLED=0 go test \./\.\.\.'
  else
    # shellcheck disable=SC2046 # one word for each package
    SEED=$seed go_test -tags e2e $(go list -tags e2e ./... | grep -v /scripts/e2e/)
  fi
}

# The arithmetic of signatures and passphrases shares nothing between goroutines, and would take half the time under the
# detector. The product has no unsafe pointers to check. The detector needs cgo, so a tag leaves out Pebble's zstd in C.
race() {
  local package flags=(-race -tags pebblegozstd '-gcflags=all=-dwarf=false -d=checkptr=0')
  for package in crypto/internal/fips140/edwards25519/... filippo.io/edwards25519/... golang.org/x/crypto/scrypt; do
    flags+=("-gcflags=$package=-race=false")
  done
  CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 in_memory go_test "${flags[@]}" "$@"
}

# The short form has the packages in which most goroutines share state.
run_race() {
  local -x GOGC=400 # saves up to a seventh of the CPU time
  if [ "$form" = short ]; then
    race ./node/cluster/... ./node/fsm ./node/peer ./resolver/... ./apps/gate/internal/... ./apps/storage/... ./internal/limit
  else
    race ./...
    CGO_ENABLED=1 go build -o /dev/null ./node/state # a plain go build has Pebble's zstd in C
  fi
}

# A statement counts as covered if a test of any package runs it. A failed test fails the suite, but only after the report.
run_cover() {
  local product failed=0
  product=$(go list ./... | grep -vE '/(docs|scripts|testkit|gatetest|storagetest)(/|$)' | paste -sd ,)
  in_memory go_test -covermode set -coverpkg "$product" -coverprofile "$work/cover.out" ./... || failed=1

  merge_profile "$work/cover.out" >cover.out
  report_coverage cover.out
  [ $failed = 0 ] || fail 'a test has failed, so the figures may be too low'
}

# merge_profile FILE prints a profile with each block once: go test repeats a block for each test binary.
# A line of a profile is FILE:RANGE STATEMENTS COVERED.
merge_profile() {
  echo 'mode: set'
  awk 'NR > 1 { runs[$1 " " $2] += $3 } END { for (block in runs) print block, (runs[block] > 0) }' "$1" | sort -V
}

# report_coverage FILE prints the unreached functions of a merged profile, and the covered statements of each package.
report_coverage() {
  local module
  module=$(go list -m)

  printf '\nFunctions of which no statement is covered:\n'
  go tool cover -func "$1" | awk '$1 != "total:" && $3 == "0.0%" { print $1, $2 }' | sed "s,^$module/,,"

  printf '\nCovered statements:\n'
  sed -E "1d; s,^$module/,,; s,/[^/]+\.go:\S+,," "$1" | awk '
    $2 > 0 {
      statements[$1] += $2
      covered[$1] += $2 * $3
      statements["total"] += $2
      covered["total"] += $2 * $3
    }
    END {
      for (name in statements)
        printf "%-40s %5.1f%% %6d of %d\n", name, 100 * covered[name] / statements[name], covered[name], statements[name]
    }' | LC_ALL=C sort

  printf '\nTo see the lines: go tool cover -html %s\n' "$1"
}

# The tests with the tag mutants check a harness, and not the product.
# shellcheck disable=SC2046 # one word for each package
run_mutants() { SEED=$seed go_test -tags e2e,mutants -p 1 $(packages_with '\w*SeededBug') -run SeededBug; }

# With -short, a benchmark has a tiny size, and its figures mean nothing.
run_benchmarks() {
  # shellcheck disable=SC2046 # one word for each package
  go test -tags e2e $(packages_with Benchmark | grep -v ^./scripts/) -run '^$' -bench . -benchtime 1x -short
  e2e benchmarks
}

# The suites of scripts/e2e that need more than their directories.

run_manuals() {
  from_readme 'CGO_ENABLED=0 go run \./cmd/dcann demo' --once
  e2e manuals -parallel 4 # most pages start a demo of ten processes
}

# Their servers do not wait for the disk.
run_federation() { in_memory e2e federation; }

run_accessibility() { JOURNEY_CHECK=every-visit e2e browser; }
run_containers_all() { e2e containers -parallel 4 -all; }

run_macos() { e2e platforms -run MacOS; }
run_windows() { e2e platforms -run Windows; }
run_webkit() { e2e platforms -run WebKit; }
run_arm64() { e2e platforms -run Arm64; }

# Both forms test the last commit.
run_release() {
  go -C scripts/release test -count 1 -vet=all ./...
  if [ "$form" = short ]; then
    scripts/release/check.sh --first-day "$cache/debian-first-day"
  else
    scripts/release/check.sh "$cache/debian" "$cache/debian-first-day"
  fi
}

# Fuzzing.

# The inputs are counted, not timed: a busy machine makes the fuzzer miss its own deadline, and it calls that a failure.
run_fuzz() { fuzz 1000x; }

# A target that verifies signatures would need a quarter of an hour for these inputs, so an interrupt ends it earlier.
run_fuzz_long() {
  [ -n "${FUZZTIME:-}" ] || local prefix=(timeout --foreground --preserve-status --signal INT 30)
  fuzz "${FUZZTIME:-100000x}"
}

# go test -fuzz would instrument all libraries too, and so compile them once more.
instrumented='-gcflags=github.com/dcann/dcann/...=-dwarf=false -d=libfuzzer'

# fuzz TIME runs every target for a -fuzztime of go test.
# One binary for each package: go test would link it again for every target.
fuzz() {
  local package target targets=0 failed=()
  for package in $(packages_with Fuzz); do
    go test -c -tags e2e "$instrumented" -o "$work/fuzz.test" "$package"
    while read -r target; do
      if ! (cd "$package" && "${prefix[@]}" "$work/fuzz.test" -test.run '^$' -test.fuzz "^$target\$" -test.fuzztime "$1" \
        -test.fuzzminimizetime 100x -test.fuzzcachedir "$work/corpus") </dev/null >"$work/fuzz.log" 2>&1; then
        cat "$work/fuzz.log"
        failed+=("go test $package -run '^\$' -fuzz '^$target\$' has failed")
        continue
      fi
      grep -q 'baseline coverage' "$work/fuzz.log" || fail "$package is not instrumented, so the fuzzer has no guidance"
      echo "$package $target: $(grep '^fuzz:' "$work/fuzz.log" | tail -n 1)"
      targets=$((targets + 1))
    done < <(grep -hoP '^func \KFuzz\w+' "$package"/*_test.go)
  done
  [ ${#failed[@]} = 0 ] || fail "${failed[@]}"
  [ "$targets" -gt 0 ] || fail 'no fuzz target was found'
}
