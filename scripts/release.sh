#!/usr/bin/env bash
# Makes all files of a release from the commit that is checked out: archives, deb and rpm packages, container
# images, their SBOMs, the npm tarball, the Python wheel, and checksums. It needs Go, Node.js and npm. The same commit
# and the same version of Go give the same bytes.
#
#   scripts/release.sh [--out DIR] [--version vX.Y.Z] [SYSTEM/PROCESSOR...]
#
# DIR is a new or empty directory (default: dist). The version is the commit's tag, or else the one that go install
# gives the commit. The default targets are linux, darwin and windows, each with amd64 and arm64.
set -euo pipefail
case ${1:-} in -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" && exit ;; esac
top=$(git -C "$(dirname "$0")" rev-parse --show-toplevel)
[ -z "$(git -C "$top" status --porcelain)" ] || echo 'changes that are not committed are left out' >&2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
git -C "$top" -c core.autocrlf=false archive HEAD | tar -x -C "$work/source"

# No setting of this machine may reach the compiler. An empty value would fall back to that of go env -w.
unset GOOS GOARCH GOEXPERIMENT
export GOFLAGS='-trimpath -buildvcs=false -gcflags=all=-dwarf=false'
export CGO_ENABLED=0 GOAMD64=v1 GOARM64=v8.0 GOFIPS140=off GOWORK=off
go build -C "$work/source/scripts/release" -o "$work/release" .
"$work/release" --git "$top" --work "$work" "$@"
