# The suite lint. .ci/run reads this file.
# shellcheck shell=bash disable=SC2154 # .ci/run sets work

before_linters=2f6334bf1e6c3fda55f0e3e81a43bfb517f6ed3b # files of this commit are exempt from shellcheck, eslint, Prettier, tsc, flake8 and mypy

# old_files lists the files that are older than the linters. Those of the JavaScript client have moved since.
old_files() { git ls-tree -r --name-only "$before_linters" | sed -E 'p; s,^scripts/interop/client/,registry/client/js/,'; }

new_files() { files "$@" | grep -vxFf <(old_files) || true; }

run_lint() {
  local bad
  local -x GOGC=400 GOMEMLIMIT=3GiB # staticcheck would spend a third of its time on collecting garbage

  bad=$(files '*.go' | xargs gofmt -l)
  [ -z "$bad" ] || fail 'run gofmt -w on:' "$bad"
  git cat-file -e "$before_linters" || fail 'the history is missing: run git fetch --unshallow'
  new_files '*.sh' | xargs shellcheck --external-sources .ci/run
  actionlint
  lint_javascript
  lint_python
  scripts/noble/bundle.sh --check || fail 'run scripts/noble/bundle.sh'
  lint_go
  go -C scripts/release build -o "$work/typecheck" ./typecheck
  "$work/typecheck" ./cmd/dcann windows/amd64 windows/arm64 darwin/amd64 linux/arm64
  "$work/typecheck" -tests ./... darwin/arm64 # the README's two commands on a Mac
}

# eslint and Prettier see every new file. tsc sees those that are no tests; what is in scripts/interop and scripts/e2e is tests.
# Nor does it see the recipes, whose libraries the reader installs.
lint_javascript() {
  local all source found
  mapfile -t all < <(new_files '*.js' '*.mjs' ':!*.min.js')
  mapfile -t source < <(new_files '*.js' '*.mjs' | grep -vP '(^|/)test(data)?/|\.test\.m?js$|^(scripts/interop|scripts/e2e|docs/recipes)/')
  .ci/lint/node_modules/.bin/eslint --config .ci/lint/eslint.config.js --max-warnings 0 "${all[@]}"
  .ci/lint/node_modules/.bin/prettier --config .prettierrc.json --check "${all[@]}" ||
    fail 'run .ci/lint/node_modules/.bin/prettier --write on these files'
  found=$(.ci/lint/node_modules/.bin/tsc --allowJs --checkJs --noEmit --strict --skipLibCheck --pretty false --module nodenext \
    --target es2024 --lib es2024,dom,dom.iterable,dom.asynciterable --typeRoots .ci/lint/node_modules/@types --types node "${source[@]}") && return
  [ -n "$found" ] || fail 'tsc has failed'
  # tsc also checks the older files that new ones import. A finding is a line that begins with its file, and indented lines.
  found=$(awk -F'(' 'NR == FNR { old[$0]; next } /^[^ ]/ { keep = !($1 in old) } keep' \
    <(old_files) - <<<"$found")
  [ -z "$found" ] || fail "$found"
}

# flake8 sees every new file, and mypy the library and the recipes. These are Debian's, since they must find Debian's libraries.
# Django has to be configured before its parts are imported.
lint_python() {
  new_files '*.py' | xargs /usr/bin/flake8 --max-line-length 130 --per-file-ignores scripts/e2e/logins/shop.py:E402
  /usr/bin/mypy --cache-dir "$work/mypy" --strict registry/client/python/dcann
  new_files 'docs/recipes/*.py' |
    MYPYPATH=registry/client/python xargs /usr/bin/mypy --cache-dir "$work/mypy" --check-untyped-defs --disallow-incomplete-defs
}

lint_go() {
  go vet -tags e2e,mutants ./...
  staticcheck -tags e2e,mutants ./...
  go vet -tags registry ./cmd/dcann/internal/root
}
