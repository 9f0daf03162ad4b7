#!/usr/bin/env bash
# Types the commands of docs/installing.md, and checks what they do. check.sh runs it in namespaces of its own, where
# all changes to the system go to memory.
#
#   check-install.sh RELEASE LATER-RELEASE CLONE
set -euo pipefail
[ $$ = 1 ] || { echo 'run scripts/release/check.sh instead' >&2 && exit 2; }
exec 3>&2
trap '{ echo "failed in line $LINENO: $BASH_COMMAND"; tail -n 20 /run/printed /run/server.log; } >&3' ERR
set -E
clone=$3
page=$clone/docs/installing.md

isolate() {
  local dir layers=0
  export GOCACHE GOMODCACHE GOENV
  GOCACHE=$(go env GOCACHE) GOMODCACHE=$(go env GOMODCACHE) GOENV=$(go env GOENV)
  PATH=/run/home/go/bin:/usr/local/bin:/usr/bin:/usr/sbin:/bin:/sbin:$(go env GOROOT)/bin
  mount -t tmpfs -o mode=0755 tmpfs /run # also hides this machine's systemd from the package's scripts
  for dir in /usr /etc /var "$GOMODCACHE"; do
    layers=$((layers + 1))
    mkdir -p /run/layers/$layers/{upper,work}
    mount -t overlay -o "lowerdir=$dir,upperdir=/run/layers/$layers/upper,workdir=/run/layers/$layers/work" overlay "$dir"
  done
  ip link set lo up
  echo '127.0.0.1 localhost' >/etc/hosts
  rm -f /etc/dpkg/dpkg.cfg.d/* /var/lib/man-db/auto-update # small systems leave manual pages out; their index takes long
  mkdir -m 1777 /run/home /run/tmp
  touch /run/server.log /run/typed
  export HOME=/run/home TMPDIR=/run/tmp DEBIAN_FRONTEND=noninteractive
  unset "${!DCANN_@}" "${!XDG_@}" GOPATH GOBIN
}

# block HEADING [N] types the Nth block of commands under a heading of the page.
block() {
  local commands
  commands=$(awk -v heading="## $1" -v wanted="${2:-1}" '/^## / { here = $0 == heading } /^```$/ { inside = 0 }
    inside { print } here && /^```sh$/ { inside = ++n == wanted }' "$page")
  [ -n "$commands" ]
  echo "-- $1"
  echo "$1 ${2:-1}" >>/run/typed
  hash -r
  eval "$commands" >/run/printed 2>&1
}

as() { setpriv --reuid "$1" --regid "$(id -g "$1")" --clear-groups "${@:2}"; }

story() { as nobody dcann demo --once >/run/server.log 2>&1; }

is_version() { [[ $(dcann version) == "dcann $1 ("* ]]; }

gone() { [ ! -e "$1" ]; }

# No systemd runs here. This starts the command of the unit as its user; the rest goes to the real systemctl.
systemctl() {
  local unit=/usr/lib/systemd/system/$2.service user
  case $1 in
    start)
      user=$(sed -n 's/^User=//p' "$unit")
      eval "setpriv --reuid $user --regid $user --clear-groups $(sed -n 's/^ExecStart=//p' "$unit") >>/run/server.log 2>&1 &"
      server=$!
      ;;
    stop) kill "$server" && wait "$server" ;;
    restart) systemctl stop "$2" && systemctl start "$2" ;;
    *) command systemctl "$@" ;;
  esac
}

# On Debian, rpm knows of no installed package.
rpm() {
  case $1 in
    --upgrade | --erase) command rpm --nodeps "$@" ;;
    *) command rpm "$@" ;;
  esac
}

# check_installed looks at what the deb and the rpm both give.
check_installed() {
  local unit dir example found
  is_version "$version"
  for unit in /usr/lib/systemd/system/dcann*.service; do
    grep -qF "| \`$(basename "$unit" .service)\`" "$page"
    for dir in $(sed -n 's/^ReadWritePaths=//p' "$unit" | tr -d '"'); do [ "$(stat -c '%U %a' "$dir")" = 'dcann 700' ]; done
    example=$(sed -n 's,^EnvironmentFile=/etc/dcann/,/usr/share/dcann/examples/,p' "$unit")
    bash -c ". ${example:-/dev/null} && $(sed -n 's/^ExecStart=//p' "$unit") --help" >/dev/null # all its flags exist
  done
  found=$(systemd-analyze verify /usr/lib/systemd/system/dcann*.service 2>&1)
  [ -z "$found" ] || { echo "$found" && false; }
  diff -r -x examples "$clone/docs/deploy" /usr/share/dcann
  check_manual /usr
}

check_manual() {
  local found
  [[ $(MANWIDTH=200 man -M "$1/share/man" dcann-grant-approve) == *'--yes'* ]]
  found=$(zcat "$1"/share/man/man1/dcann*.gz | groff -man -Tutf8 -ww -z 2>&1)
  [ -z "$found" ] || { echo "$found" && false; }
  bash -c ". $1/share/bash-completion/completions/dcann && complete -p dcann" >/dev/null
}

check_deb() {
  local alice
  block 'Debian and Ubuntu'
  check_installed
  story
  block 'Run a server'
  diff <(dcann systemd-unit --config /etc/dcann/node.yaml | grep -vE '^#|Description|RequiresMounts|Capabilit') \
    <(grep -vE '^#|Description|RequiresMounts|Capabilit' /usr/lib/systemd/system/dcann.service)
  dcann key new --out "$HOME/alice.pem" >/dev/null 2>&1
  alice=$(dcann --retry 2m passport create --rotation "$HOME/alice.pem" 2>>/run/server.log)

  cd /run/later
  block Upgrade
  is_version v1.999.0
  dcann --retry 2m resolve "$alice" 2>>/run/server.log | grep 'passport, active'
  [ "$(readlink "/proc/$server/exe")" = /usr/bin/dcann ] # not the deleted one
  [ "$(systemctl is-enabled dcann)" = enabled ]
  systemctl stop dcann
  dcann systemd-unit --config /etc/dcann/node.yaml >/etc/systemd/system/dcann.service

  block Remove
  [ "$(systemctl is-enabled dcann || true)" = disabled ]
  rm /etc/systemd/system/dcann.service
  gone /usr/bin/dcann
  gone /usr/share/doc/dcann
  [ -z "$(find /etc/systemd /usr/lib/systemd -name 'dcann*')" ]
  [ -e /etc/dcann/node.yaml ]
  [ -n "$(ls /var/lib/dcann)" ]
  rm -r /etc/dcann /var/lib/dcann*
  userdel dcann
  cd /run/release
}

check_rpm() {
  block 'Fedora and RHEL'
  check_installed
  rpm --verify --nodeps dcann
  systemctl enable dcann 2>/dev/null
  (cd /run/later && block 'Fedora and RHEL')
  is_version v1.999.0
  [ "$(systemctl is-enabled dcann)" = enabled ]
  block Remove 2
  gone /usr/bin/dcann
  gone /usr/share/doc/dcann
  [ -z "$(find /etc/systemd /usr/lib/systemd -name 'dcann*')" ]
  [ -d /var/lib/dcann ]
}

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

# Git is led to the clone, and the other modules come from the cache. The flags are the release's, to share its compilation.
check_go_install() {
  git config --global "url.file://$clone.insteadOf" https://github.com/dcann/dcann
  GOPRIVATE=github.com/dcann GOPROXY=file://$GOMODCACHE/cache/download GOSUMDB=off GIT_ALLOW_PROTOCOL=file \
    GOFLAGS='-trimpath -gcflags=all=-dwarf=false' CGO_ENABLED=0 block 'With Go'
  [ "$(command -v dcann)" = "$HOME/go/bin/dcann" ]
  [ -n "$(git -C "$clone" tag)" ] || is_version "$version"
  story
}

umask 022
isolate
cp -r "$1" /run/release
cp -r "$2" /run/later
cd /run/release
version=$(echo dcann_*.deb | sed -E 's/^dcann_(.*)_linux_amd64.deb$/v\1/')
block 'Check the files'
check_deb
check_rpm
check_archive
check_image
check_go_install
# Each block of the page was typed, up to Containers. The tests of scripts/deploy type that section.
[ "$(sort -u /run/typed | wc -l)" = "$(sed '/^## Containers$/,$d' "$page" | grep -c '^```sh$')" ]
echo 'all ways to install work'
