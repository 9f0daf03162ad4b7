#!/usr/bin/env bash
# .ci/run quick: formats, vets and tests what a change touches. It needs only Go and git, and runs in the bash 3.2 of macOS.
# It compiles as the README's commands do, so it shares their build cache.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export CGO_ENABLED=0

# The tests of this package read the whole tree, so each change gets them.
repository_tests=./scripts/repocheck

fail() {
  echo "$1" >&2
  exit 1
}

# base_commit prints the commit at which this branch has left its upstream, or else main.
base_commit() {
  local branch
  for branch in '@{upstream}' main origin/main; do
    git merge-base HEAD "$branch" 2>/dev/null && return
  done
  git rev-parse HEAD
}

# changed_files COMMIT lists the files that differ from a commit, also new and deleted ones.
changed_files() {
  {
    git diff -z --name-only --no-renames "$1" --
    git ls-files -z --others --exclude-standard
  } | tr '\0' '\n' | sort -u
}

# A line of this template is a package, a relation, and its object. .ci/affected.awk explains the relations.
# shellcheck disable=SC2016 # these variables are the template's
relations='{{$p := .ImportPath}}{{$p}} is .
{{range .Imports}}{{$p}} imports {{.}}
{{end}}{{range .TestImports}}{{$p}} test-imports {{.}}
{{end}}{{range .XTestImports}}{{$p}} test-imports {{.}}
{{end}}{{range .EmbedPatterns}}{{$p}} embeds {{.}}
{{end}}{{range .TestEmbedPatterns}}{{$p}} test-embeds {{.}}
{{end}}{{range .XTestEmbedPatterns}}{{$p}} test-embeds {{.}}
{{end}}{{range .TestGoFiles}}{{$p}} test-file {{.}}
{{end}}{{range .XTestGoFiles}}{{$p}} test-file {{.}}
{{end}}'

# affected [FLAG...] lists the packages that the files in $changed can affect. The flags are those of go list.
affected() {
  go list -e -f "$relations" "$@" ./... | MODULE=$(go list -m) CHANGED=$changed awk -f .ci/affected.awk | sort
}

# format_changed formats the changed Go files, and names those that needed it.
format_changed() {
  local file files=()
  while IFS= read -r file; do
    if [[ $file = *.go && -f $file ]]; then files+=("$file"); fi
  done <<<"$changed"

  [ ${#files[@]} = 0 ] || "$(go env GOROOT)/bin/gofmt" -l -w "${files[@]}" | sed 's/^/formatted /'
}

# name_other_modules names the nested modules that have a changed file. Their libraries would have to be downloaded.
name_other_modules() {
  local file
  git ls-files '*/go.mod' | while IFS= read -r file; do
    if [[ $'\n'$changed = *$'\n'"${file%go.mod}"* ]]; then
      echo "not vetted or tested: ${file%/go.mod} is a module of its own, so see .ci/README.md for its suite"
    fi
  done
}

[ $# = 0 ] || fail 'quick takes no names: it finds what has changed'
command -v go >/dev/null || fail 'Go is missing: install the version that go.mod names'
git rev-parse --verify -q HEAD >/dev/null || fail 'quick needs git and a clone, to find what has changed: run go test ./... instead'

base=$(base_commit)
changed=$(changed_files "$base")
if [ -z "$changed" ]; then
  echo "no file has changed since the commit ${base:0:8}, so there is nothing to check"
  exit
fi
echo "changed files since the commit ${base:0:8}: $(grep -c . <<<"$changed")"

printf '\n== gofmt\n'
format_changed

# With the tag, vet also finds the second-tier tests that no longer compile.
printf '\n== go vet\n'
packages=$(affected -tags e2e)
# shellcheck disable=SC2086 # one word for each package
go vet -tags e2e $repository_tests $packages

printf '\n== go test\n'
packages=$(affected)
# shellcheck disable=SC2086 # one word for each package
go test $repository_tests $packages

echo
name_other_modules
echo "passed in $SECONDS s"
