# The suites. whole_NAME is all of a suite, and short_NAME the part that checks each change. .ci/run reads this file.
# shellcheck shell=bash disable=SC2154 # .ci/run sets cache, seed and work

# These tests check a harness, and not the product. Only the suite mutants runs them.
harness_tests='SeededBug|Mutants'

# go_test ARGUMENT... runs go test, and keeps the result of each test in the file $results.
go_test() {
  results=$(mktemp "$work/XXXX.tests")
  gotestsum --format pkgname --format-hide-empty-pkg --jsonfile "$results" --raw-command -- \
    "${prefix[@]}" go test -json -count 1 -timeout 60m "$@"
}

# suite NAME [FLAG...] runs the tests in scripts/e2e/NAME.
suite() { SEED=$seed go_test -tags e2e "./scripts/e2e/$1/..." -skip "$harness_tests" "${@:2}"; }

# scenes NAME TEST[/SUBTEST]... runs some tests of a suite. It fails for a name that no test has any more.
scenes() {
  local test
  suite "$1" -run "$(printf '^%s$\n' "${@:2}" | sed 's,/,$/^,' | paste -sd '|')"
  for test in "${@:2}"; do
    grep -F "\"Test\":\"$test\"" "$results" | grep '"Action":"pass"' >/dev/null || fail "scripts/e2e/$1 has no test $test"
  done
}

# from_readme PATTERN runs the command with which a line of the README begins.
from_readme() {
  local command
  command=$(grep -m1 -oE "^$1" README.md) || fail "no line of README.md begins with $1"
  echo "$command ${*:2}"
  "${prefix[@]}" bash -c "$command ${*:2}"
}

# packages_with PREFIX lists the packages whose tests have a function that begins with PREFIX.
packages_with() { files '*_test.go' | xargs grep -l "^func $1" | xargs -n1 dirname | sort -u; }

# isolated COMMAND... keeps the networks and mounts of a command from the suites beside it.
isolated() { unshare --mount --net sh -c 'ip link set lo up && exec "$@"' sh "$@"; }

# in_memory COMMAND... runs a function of this file. It keeps the temporary files of the tests in memory, where linking
# and making files cost less. No test needs that.
prefix=()
in_memory() {
  # shellcheck disable=SC2016 # the inner shell expands it
  local prefix=(env "TMPDIR=$work/tmp" unshare --mount sh -c 'mount --mkdir -t tmpfs tmpfs "$TMPDIR" && exec "$@"' sh)
  "$@"
}

# with_priority suite ARGUMENT... is for tests whose servers have real deadlines, and mostly wait. They get a processor before
# the suites beside them, and do not wait for those suites' writes to the disk.
with_priority() { in_memory "$@" -exec 'nice -n -20'; }

# The tests that need only Go.

short_unit() { whole_unit; }
whole_unit() { GOFLAGS="$GOFLAGS -count=1 -timeout=60m" in_memory from_readme 'CGO_ENABLED=0 go test \./\.\.\.'; }

# The arithmetic of signatures and passphrases shares nothing between goroutines, and would take half the time under the
# detector. The product has no unsafe pointers to check. The detector needs cgo, so a tag leaves out Pebble's zstd in C.
race() {
  local package flags=(-race -tags pebblegozstd '-gcflags=all=-dwarf=false -d=checkptr=0')
  for package in crypto/internal/fips140/edwards25519/... filippo.io/edwards25519/... golang.org/x/crypto/scrypt; do
    flags+=("-gcflags=$package=-race=false")
  done
  CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 in_memory go_test "${flags[@]}" "$@"
}

# The short form leaves these tests to the suite unit, which runs them for each change without the detector.
slow_under_race=(
  # These take half a minute or more each.
  TestAcceptancesSurviveHundredKeyRotations
  TestFollowLog
  TestJoinNeedsOneSnapshotDespiteScrubsAndLeaderChange
  TestScrubTakesBoundedStepsAndResumesAfterCrashes

  # These take 8 to 20 seconds each, for much data or many cases, and have no concurrent callers.
  TestAnonymousRequestsDoNotFillTheStore
  TestFailedRestoreCanBeRetried
  TestHistoryPageIsLimitedByBytes
  TestHostServesOnlyItsNamesAndPaths
  TestInterruptedPublishCanBeRepeated
  TestLongHistoriesHavePages
  TestMoveOfLongHistoryArrivesInPages
  TestOfferFetchDoesNotDialPrivateAddress
  TestOnlyTheAuthorRepairsALostChange
  TestOperationBatchLimits
  TestOrganisationPagesReportIncompleteList
  TestRandomRequests
  TestRefusedApprovalChangesNothing
  TestResolverServesMultiPageBundle
  TestUnseal
)

# The product's packages that start a goroutine, or have a lock or an atomic value. Only the whole form has cmd/dcann/clitest,
# whose tests run all commands.
short_race() {
  local packages slow shares='^\s*go (func|[A-Za-z_.]+\()|\.Go\(|sync\.(RW)?Mutex|atomic\.'
  mapfile -t packages < <(files '*.go' ':!*_test.go' ':!*/testdata/*' ':!scripts' ':!internal/testkit' \
    ':!apps/gate/gatetest' ':!apps/storage/storagetest' | xargs grep -lE "$shares" | xargs dirname | sort -u)
  slow=$(printf '%s\n' "${slow_under_race[@]}" | paste -sd '|')

  # Collecting garbage less often saves up to a seventh of a package's processor time.
  GOGC=400 race "${packages[@]/#/./}" -skip "^($slow)\$"
}

whole_race() {
  race ./...
  CGO_ENABLED=1 go build -o /dev/null ./node/state # a plain go build has Pebble's zstd in C
}

# A statement counts as covered if a test of any package runs it. A failed test fails the suite, but only after the report.
whole_cover() {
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

# The tests with the tag e2e that stand beside the product's code.

# tagged_tests PATTERN PATH... runs the tests with that tag in these paths whose names match. The tag adds tests to those
# of the suite unit, so -run names the added ones.
tagged_tests() {
  local sources packages tests
  mapfile -t sources < <(files '*_test.go' "${@:3}" | xargs grep -lE '^//go:build e2e\b' | xargs grep -lP "^func $1")
  mapfile -t packages < <(dirname "${sources[@]/#/./}" | sort -u)
  tests=$(grep -hoP "^func \K$1(?=\()" "${sources[@]}" | sort -u | paste -sd '|')
  SEED=$seed go_test -tags e2e "${packages[@]}" -run "^($tests)\$" -skip "$2"
}

whole_packages() { tagged_tests '(Test|Example|Fuzz)\w*' "$harness_tests" ':!scripts/e2e'; }
whole_mutants() { tagged_tests "Test\w*($harness_tests)\w*" ''; }

# The suites in scripts/e2e. Each whole form calls suite, also where the directory has no test yet.

short_compat() { whole_compat; }
whole_compat() { suite compat; }

short_released() { scenes released TestStored{Registry,Vault,Zone}Opens TestStoredErasureFinishes; }
whole_released() { suite released; }

short_javascript() { scenes javascript TestJavaScript TestJavaScriptClient TestJavaScriptClientImports TestImportsOfRandomLayouts TestWalletCustody; }
whole_javascript() { suite javascript; }

short_manual() { scenes manual TestReadmeLookup TestPages/{README,tutorial,running,endpoints,providers,resolving,companies,holders}; }
# Most pages start a demo of ten processes.
whole_manual() { suite manual -parallel 4; }

short_recipes() { scenes recipes TestRecipes TestPythonLibrary TestUpstreamRecipe; }
whole_recipes() { suite recipes; }

short_interop() { scenes interop TestInterop; }
whole_interop() { suite interop; }

short_runbook() { scenes runbook TestProcedures/Rolling-restart; }
whole_runbook() { suite runbook; }

short_deploy() { scenes deploy TestAlertsFire; }
whole_deploy() { suite deploy; }

# Both test the last commit. Their tests mostly wait.
whole_containers() { suite containers; }
whole_containers_all() { suite containers -parallel 4 -all; }

whole_dependencies() { suite dependencies; }

whole_platforms() { suite platforms; }
whole_macos() { scenes platforms TestMacOS{FirstTier,Demo,DemoTakesWritesAfterSleep}; }
whole_windows() { scenes platforms TestWindows TestWindowsCheckout; }
whole_webkit() { scenes platforms TestWebKit; }
whole_arm64() { scenes platforms TestArm64 TestArm64SignatureVectors; }

whole_memory() { suite memory; }

short_logins() { scenes logins TestOtherPeoplesLibrariesSignIn/express-openid-connect; }
whole_logins() { suite logins; }

short_custody() { suite custody -scene 'write during a move'; }
whole_custody() { suite custody; }

short_browser() { suite browser -journeys 'a first yes, a sign-in|she says no, then yes|a passkey alone opens the passport'; }
whole_browser() { suite browser; }
whole_accessibility() { JOURNEY_CHECK=every-visit suite browser; }

# -min-faults 0 ends the run on time, even if a kind of fault has not struck.
short_chaos() { isolated scripts/chaos.sh -d 1m -netns -seed "$seed" -min-faults 0; }

# Each fault run goes on beyond its duration until every kind of fault has struck.
whole_chaos() {
  suite chaos
  isolated scripts/chaos.sh -d 90s -netns -seed "$seed"
  # With one voter unhealthy, a leader steps down whenever a busy machine delays the third.
  DCANN_ELECTION_TIMEOUT=1s isolated scripts/chaos.sh -netns -seed "$seed" -rate 100 -hold 3s \
    -sick low-disk/leader,wrong-key/leader,frozen/leader
}

short_life() { suite life -short; }
whole_life() { suite life; }

whole_countries() {
  suite countries
  isolated go run ./scripts/countries -d 2m -seed "$seed"
}

short_distance() { with_priority suite distance -run '^TestDistance$' -short; }

# At this size the benchmark's figures mean nothing.
whole_distance() {
  with_priority suite distance
  nice -n -20 scripts/bench.sh --table -s 100 -w 2 -d 1 -r 1 distance follow
}

whole_lies() {
  suite lies
  scripts/lies.sh
}

# Few clients for a short time, so the times mean nothing.
whole_hostile() {
  suite hostile
  scripts/hostile.sh -n 1500 -d 20s -calm 5s -slower 1000
}

short_programs() { from_readme 'CGO_ENABLED=0 go run \./cmd/dcann demo' --once; }

whole_programs() {
  short_programs
  suite programs
  scripts/federation.sh --once
}

# At these sizes the figures mean nothing.
whole_benchmarks() {
  go_benchmarks
  go run ./scripts/countries -bench -n 500 -round 1s
  local kept
  kept=$(mktemp -d)
  go build -o "$kept/dcann" ./cmd/dcann
  local tiny=(-d 1 -r 1 -b "$kept/dcann" -k "$kept")
  scripts/bench.sh --table -s 100 -l 1 -c "$kept/dcann" "${tiny[@]}" 2>&1 | tail -n 15
  scripts/bench.sh --size -n 1000 -s 100 "${tiny[@]}" 2>&1 | tail -n 8
  scripts/bench.sh --traffic -n 1000 -s 100 -c "$kept/dcann" "${tiny[@]}" 2>&1 | tail -n 21
  scripts/bench.sh --aged -n 2 "${tiny[@]}" 2>&1 | tail -n 8
  go test -tags e2e ./scripts/e2e/programs -run '^$' -bench Customers -dcann "$kept/dcann" -customers 40 -phase 1s
  DCANN=$kept/dcann scripts/coalition.sh 4 80
  rm -rf "$kept"
}

# go_benchmarks runs each Go benchmark outside scripts/e2e once. One without a setting for its size shrinks with -short.
go_benchmarks() {
  local package size failed=()
  for package in $(packages_with Benchmark | grep -v ^scripts/e2e/); do
    case $package in
      apps/connector/api) size=(-customers 4 -file-kib 64) ;;
      apps/connector/news) size=(-others 100) ;;
      federation/auditor | node/state/trees) size=(-subjects 2000) ;;
      *) size=() ;;
    esac
    DCANN_BENCH_PASSPORTS=1000 go test -tags e2e "./$package" -run '^$' -bench . -benchtime 1x -short "${size[@]}" ||
      failed+=("a benchmark of $package has failed")
  done
  [ ${#failed[@]} = 0 ] || fail "${failed[@]}"
}

# The release. Both forms test the last commit.

short_release() {
  go -C scripts/release test -count 1 -vet=all ./...
  scripts/release/check.sh --first-day "$cache/debian-first-day"
}

whole_release() {
  go -C scripts/release test -count 1 -vet=all ./...
  scripts/release/check.sh "$cache/debian" "$cache/debian-first-day"
}

# Fuzzing.

# The inputs are counted, not timed: a busy machine makes the fuzzer miss its own deadline, and it calls that a failure.
whole_fuzz() { fuzz 1000x; }

# A target that verifies signatures would need a quarter of an hour for these inputs, so an interrupt ends it earlier.
whole_fuzz_long() {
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
    go test -c -tags e2e "$instrumented" -o "$work/fuzz.test" "./$package"
    while read -r target; do
      if ! (cd "$package" && "${prefix[@]}" "$work/fuzz.test" -test.run '^$' -test.fuzz "^$target\$" -test.fuzztime "$1" \
        -test.fuzzminimizetime 100x -test.fuzzcachedir "$work/corpus") </dev/null >"$work/fuzz.log" 2>&1; then
        cat "$work/fuzz.log"
        failed+=("go test ./$package -run '^\$' -fuzz '^$target\$' has failed")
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
