#!/usr/bin/env bash
# Makes the release of this commit for linux/amd64, makes it again elsewhere and compares, then installs it in each way.
# It needs root, rpm, skopeo, umoci, man, curl and systemd-analyze.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

scripts/release.sh --out "$work/first" linux/amd64

echo '-- the same from another path, at another time, with other settings'
git clone --quiet . "$work/other clone"
mkdir "$work/temporary"
(
  umask 077
  TMPDIR=$work/temporary TZ=Pacific/Chatham GOAMD64=v3 CGO_ENABLED=1 GOFLAGS=-tags=chaos \
    "$work/other clone/scripts/release.sh" --out "$work/second" linux/amd64 >/dev/null
)
diff "$work/first/SHA256SUMS" "$work/second/SHA256SUMS"

echo '-- a later version'
scripts/release.sh --out "$work/later" --version v1.999.0 linux/amd64 >/dev/null

# The mounts and all processes end with this command, also if it fails.
unshare --mount --net --pid --fork --kill-child --mount-proc \
  scripts/release/check-install.sh "$work/first" "$work/later" "$work/other clone"
