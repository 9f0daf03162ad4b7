#!/usr/bin/env bash
# Types the commands of docs/installing.md for the archive, the image, go install, npm and pip, and checks what they do.
# check.sh runs it in namespaces of its own, where all changes to the system go to memory.
#
#   check-install.sh RELEASE LIST-OF-TYPED-BLOCKS CLONE
set -euo pipefail
[ $$ = 1 ] || { echo 'run scripts/release/check.sh instead' >&2 && exit 2; }
exec 3>&2
trap '{ echo "failed in line $LINENO: $BASH_COMMAND"; tail -n 20 /run/printed /run/server.log; } >&3' ERR
set -E
typed=$2 clone=$3
page=$clone/docs/installing.md
# shellcheck source=scripts/release/blocks.sh
. "$(dirname "$0")/blocks.sh"

isolate() {
  local dir layers=0
  export GOCACHE GOMODCACHE GOENV
  GOCACHE=$(go env GOCACHE) GOMODCACHE=$(go env GOMODCACHE) GOENV=$(go env GOENV)
  PATH=/run/home/go/bin:/usr/local/bin:/usr/bin:/usr/sbin:/bin:/sbin:$(go env GOROOT)/bin
  mount -t tmpfs -o mode=0755 tmpfs /run
  for dir in /usr /etc /var "$GOMODCACHE"; do
    layers=$((layers + 1))
    mkdir -p /run/layers/$layers/{upper,work}
    mount -t overlay -o "lowerdir=$dir,upperdir=/run/layers/$layers/upper,workdir=/run/layers/$layers/work" overlay "$dir"
  done
  ip link set lo up
  echo '127.0.0.1 localhost' >/etc/hosts
  mkdir -m 1777 /run/home /run/tmp
  touch /run/server.log
  export HOME=/run/home TMPDIR=/run/tmp
  unset "${!DCANN_@}" "${!XDG_@}" GOPATH GOBIN
}

as() { setpriv --reuid "$1" --regid "$(id -g "$1")" --clear-groups "${@:2}"; }

story() { as nobody dcann demo --once >/run/server.log 2>&1; }

check_archive() {
  block 'An archive'
  is_version "$version"
  check_manual /usr/local
  grep -q "\"$(sha256sum </usr/local/bin/dcann | cut -c-64)\"" ./*.cdx.json
  # The SBOM and the licences name each module that the program itself names.
  go version -m /usr/local/bin/dcann | awk '$1 == "dep" { print $2, $3 }' >/run/modules
  [ -s /run/modules ]
  while read -r module release; do
    grep -qF "pkg:golang/$module@${release/+/%2B}" ./*.cdx.json
    grep -qF "$module $release (" /usr/local/share/doc/dcann/copyright
  done </run/modules
  grep -qF 'SmartBear Software' /usr/local/share/doc/dcann/copyright # Swagger UI's notice
  story
  block Remove 3
  [ -z "$(find /usr/local/bin /usr/local/share -type f -path '*dcann*')" ]
}

# The image has no C library, so the program runs there only if it is static.
check_image() {
  local root=/run/bundle/rootfs archive user
  block 'The image'
  archive=$(echo ./*.oci.tar)
  skopeo inspect "docker-archive:$archive:dcann:$version" >/dev/null
  mkdir /run/layout
  tar -xf "$archive" -C /run/layout
  umoci unpack --image "/run/layout:$version" /run/bundle
  [ "$(grep -c 'BEGIN CERTIFICATE' $root/etc/ssl/certs/ca-certificates.crt)" -gt 50 ]
  mkdir $root/proc $root/dev # what an engine adds
  mount -t proc proc $root/proc
  mount --bind /dev $root/dev
  cp /etc/hosts $root/etc/
  config() { skopeo inspect --config --format "$1" "oci-archive:$archive"; }
  user=$(config '{{.Config.User}}')
  env -i /usr/sbin/chroot --userspec "$user" $root "$(config '{{index .Config.Entrypoint 0}}')" \
    demo --once --data "$(config '{{.Config.WorkingDir}}')/demo" >/run/server.log 2>&1
  [ "$(stat -c %u:%g $root/var/lib/dcann/demo)" = 65532:65532 ]
}

# The network is gone, so the modules come from the cache. The flags are the release's, to share its compilation.
check_go_install() {
  cd "$clone"
  local -x GOPROXY=file://$GOMODCACHE/cache/download GOSUMDB=off GOFLAGS='-trimpath -gcflags=all=-dwarf=false' CGO_ENABLED=0
  block 'The registry alone'
  [[ $(dcann help gate) == *'install the whole program'* ]]
  block 'With Go'
  cd /run/release
  [ "$(command -v dcann)" = "$HOME/go/bin/dcann" ]
  [ -n "$(git -C "$clone" tag)" ] || is_version "$version"
  story
}

# The network is gone, so npm must not ask its registry for an audit or a newer version.
check_npm() {
  local -x PATH=$node_path:$PATH npm_config_audit=false npm_config_update_notifier=false
  echo '{}' >package.json
  block 'The JavaScript client'
  [[ $(node -p 'require("./node_modules/@dcann/client/package.json").version') == "$number"* ]]
  [ -s node_modules/@dcann/client/resolver.d.ts ]
  node --input-type=module --eval 'import "@dcann/client"; import "@dcann/client/resolver"; import "@dcann/client/company"'
}

# A directory of its own shows that the importer needs no other package.
check_importer() {
  local -x PATH=$node_path:$PATH npm_config_audit=false npm_config_update_notifier=false
  mkdir /run/importer
  cp dcann-importer-*.tgz /run/importer
  cd /run/importer
  echo '{}' >package.json
  block 'The importer'
  [[ $(node -p 'require("./node_modules/@dcann/importer/package.json").version') == "$number"* ]]
  node --input-type=module --eval 'import { readExport } from "@dcann/importer"'
  printf 'Date,Description,Amount\n03/02/2026,Bakery,4.20\n' >card.csv
  node_modules/.bin/dcann-import card.csv --out records --date-order dmy --currency GBP --sign spent >/run/printed 2>&1
  dcann shape check records >/run/printed 2>&1
  grep -q '1 valid record' /run/printed
  cd /run/release
}

# The network is gone, so the wheel's dependency comes from Debian.
check_wheel() {
  /usr/bin/python3 -m venv --system-site-packages venv
  local -x PATH=$PWD/venv/bin:$PATH PIP_NO_INDEX=1
  block 'The Python library'
  python3 -c 'from dcann import Company'
  [[ $(python3 -c 'from importlib.metadata import version; print(version("dcann"))') == "$number"* ]]
}

node_path=$(dirname "$(command -v node)"):$(dirname "$(command -v npm)")
umask 022
isolate
cp -r "$1" /run/release
cd /run/release
version=$(version_in .)
number=$(node -p 'require(process.argv[1]).version' "$clone/registry/client/js/package.json")
block 'Check the files'
check_archive
check_image
check_go_install
check_npm
check_importer
check_wheel
