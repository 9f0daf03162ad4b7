# shellcheck shell=bash disable=SC2154 # the script that reads this file sets page and typed
# What check-install.sh and check-packages.sh share.

# block HEADING [N] types the Nth block of commands under a heading of $page, and notes that in $typed.
block() {
  local commands
  commands=$(awk -v heading="$1" -v wanted="${2:-1}" '/^## / { here = 0 }
    sub(/^##+ /, "") && $0 == heading { here = 1 } /^```$/ { inside = 0 }
    inside { print } here && /^```sh$/ { inside = ++n == wanted }' "$page")
  [ -n "$commands" ]
  echo "-- $1"
  echo "$1 ${2:-1}" >>"$typed"
  hash -r
  eval "$commands" >/run/printed 2>&1
}

is_version() { [[ $(dcann version) == "dcann $1 ("* ]]; }

# version_in DIR prints the version of a release.
version_in() { basename "$1"/dcann_*.deb | sed -E 's/^dcann_(.*)_linux_amd64.deb$/v\1/'; }

check_manual() {
  local found
  [[ $(MANWIDTH=200 man -M "$1/share/man" dcann-grant-approve) == *'--yes'* ]]
  found=$(zcat "$1"/share/man/man1/dcann*.gz | groff -man -Tutf8 -ww -z 2>&1)
  [ -z "$found" ] || { echo "$found" && false; }
  bash -c ". $1/share/bash-completion/completions/dcann && complete -p dcann" >/dev/null
}
