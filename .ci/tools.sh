# What each suite needs besides Go, and how it is installed. .ci/run reads this file.
# shellcheck shell=bash disable=SC2154 # .ci/run sets cache and form, and .ci/suites.sh directories

gotestsum_version=v1.13.0
staticcheck_version=v0.8.2
actionlint_version=1.7.12
node_version=26.10.0
seaweedfs_version=4.18
minio_version=2025.01.20.14.49.07
kubernetes_version=1.34.3
openssh_version=10.5p1
coredns_version=1.8.4
compose_version=5.5.1
oauth2_proxy_version=7.15.1
allauth_version=65.15.0
geckodriver_version=0.37.1

# need COMMAND=PACKAGES... installs the Debian packages, given with commas between, of each missing command. COMMAND may
# be the absolute path of a file. The installation starts no service: tests start servers of their own.
need() {
  local tool packages missing=() policy=/usr/sbin/policy-rc.d
  for tool; do
    IFS=, read -ra packages <<<"${tool#*=}"
    command -v "${tool%=*}" >/dev/null || [[ $tool = /* && -e ${tool%=*} ]] || missing+=("${packages[@]}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  [ "$(id -u)" = 0 ] || fail "install these Debian packages, or run this as root: ${missing[*]}"
  apt-get update -qq
  (
    if [ ! -e $policy ]; then
      trap 'rm -f /usr/sbin/policy-rc.d' EXIT
      printf '#!/bin/sh\nexit 101\n' >$policy
      chmod +x $policy
    fi
    DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}" >/dev/null
  )
}

# from_conda COMMAND PACKAGE=VERSION [PACKAGE...] puts a command from conda-forge on PATH.
from_conda() {
  local prefix=$cache/${2/=/-}
  if [ ! -e "$prefix/installed" ]; then
    command -v micromamba >/dev/null || return 1
    rm -rf "$prefix"
    micromamba create -q -y -p "$prefix" -c conda-forge "${@:2}" || return 1
    touch "$prefix/installed"
  fi
  ln -sf "$prefix/bin/$1" "$cache/bin/"
}

# need_conda COMMAND PACKAGE=VERSION [PACKAGE...] also takes a command that is on PATH, where there is no micromamba.
need_conda() { from_conda "$@" || command -v "$1" >/dev/null || fail "install micromamba, or put $1 of ${*:2} on PATH"; }

# need_go PACKAGE@VERSION installs a program of Go, unless that version is there.
need_go() {
  local installed
  installed=$(go version -m "$cache/bin/$(basename "${1%@*}")" 2>/dev/null) || true
  [[ $installed = *": $(go env GOVERSION)"$'\n'*$'\t'"${1#*@}"$'\t'* ]] || GOBIN=$cache/bin go install "$1"
}

# need_node keeps the machine's Node.js if its major version is at least that of node_version.
need_node() {
  local found
  found=$(node --print 'parseInt(process.versions.node)' 2>/dev/null) || found=0
  [ "$found" -lt "${node_version%%.*}" ] || return 0
  { from_conda node "nodejs=$node_version" && from_conda npm "nodejs=$node_version"; } ||
    fail "install micromamba, or put Node.js ${node_version%%.*} on PATH"
  hash -r
}

# need_modules DIR installs the npm packages of a directory, unless they are those of its lock file.
need_modules() {
  need_node
  if cmp -s "$1/package-lock.json" "$1/node_modules/.installed"; then return; fi
  npm ci --prefix "$1" --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error
  cp "$1/package-lock.json" "$1/node_modules/.installed"
}

need_python() {
  local python=/usr/lib/python3/dist-packages
  need $python/jwt=python3-jwt $python/cryptography=python3-cryptography $python/authlib=python3-authlib \
    $python/flask=python3-flask $python/requests=python3-requests $python/pip=python3-pip /usr/share/doc/python3-venv=python3-venv
}

need_networks() { need ip=iproute2 mkfs.ext4=e2fsprogs nsenter=util-linux; }

need_nginx() { need nginx=nginx /usr/lib/nginx/modules/ngx_http_dav_ext_module.so=libnginx-mod-http-dav-ext; }

# The stores that a gate can have: PostgreSQL, a bucket, and WebDAV servers.
need_stores() {
  need pg_createcluster=postgresql rclone=rclone apache2=apache2-bin
  need_nginx
  need_conda weed "seaweedfs=$seaweedfs_version"
}

# A hardware module in software, and an OpenSSH that can use its Ed25519 keys.
need_softhsm() {
  need softhsm2-util=softhsm2 pkcs11-tool=opensc
  need_conda ssh-agent "openssh=$openssh_version"
  need_conda ssh-add "openssh=$openssh_version"
}

# Podman with Docker Compose, and the parts of a Kubernetes.
need_engines() {
  local command
  need podman=podman /usr/lib/podman/netavark=netavark /usr/lib/podman/aardvark-dns=aardvark-dns runc=runc catatonit=catatonit \
    containerd=containerd /usr/lib/cni/bridge=containernetworking-plugins iptables=iptables etcd=etcd-server umoci=umoci jq=jq age=age
  need_networks
  need_node
  need_conda docker-compose "docker-compose=$compose_version"
  need_conda minio "minio-server=$minio_version"
  need_conda coredns "coredns=$coredns_version"
  need_conda kubectl "kubernetes-client=$kubernetes_version"
  for command in kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet; do
    need_conda "$command" "kubernetes-server=$kubernetes_version"
  done
}

# tools_of NAME installs what a suite or a directory of scripts/e2e needs in the form $form.
tools_of() {
  case $1 in
    lint)
      need shellcheck=shellcheck /usr/bin/flake8=flake8 /usr/bin/mypy=mypy /usr/lib/python3/dist-packages/requests-stubs=python3-typeshed
      need_python
      need_conda actionlint "actionlint=$actionlint_version"
      need_go "honnef.co/go/tools/cmd/staticcheck@$staticcheck_version"
      need_modules .ci/lint
      need_modules scripts/noble
      ;;
    race) need gcc=gcc,libc6-dev ;;
    compat)
      need_node
      need_python
      ;;
    released)
      need_node
      [ "$form" = whole ] || return 0
      need pg_createcluster=postgresql
      ;;
    javascript)
      need_node
      [ "$form" = short ] || need chromium=chromium
      ;;
    manual)
      [ "$form" = short ] || need pg_createcluster=postgresql
      need_modules scripts/e2e/recipes
      need_python
      [ "$form" = short ] || need_softhsm
      [ "$form" = short ] || need rclone=rclone age=age rsync=rsync zsh=zsh shasum=perl
      [ "$form" = short ] || need /usr/bin/aws=awscli
      [ "$form" = short ] || need_conda minio "minio-server=$minio_version"
      ;;
    recipes)
      need_modules scripts/e2e/recipes
      need_python
      [ "$form" = whole ] || return 0
      need /usr/lib/python3/dist-packages/jwcrypto=python3-jwcrypto ruby=ruby /usr/share/doc/ruby-jwt=ruby-jwt \
        /usr/share/perl5/Crypt/JWT.pm=libcrypt-jwt-perl chromium-headless-shell=chromium-headless-shell tinyproxy=tinyproxy-bin
      need_networks
      need_modules scripts/e2e/browser
      ;;
    interop)
      need_node
      [ "$form" = short ] || need_python
      ;;
    runbook)
      need haproxy=haproxy
      need_networks
      [ "$form" = whole ] || return 0
      need pg_createcluster=postgresql strace=strace
      need_softhsm
      need_conda minio "minio-server=$minio_version"
      ;;
    deploy)
      need promtool=prometheus
      [ "$form" = whole ] || return 0
      need prometheus-node-exporter=prometheus-node-exporter
      need_conda minio "minio-server=$minio_version"
      ;;
    containers | containers-all) need_engines ;;
    logins)
      need_modules scripts/e2e/logins
      [ "$form" = whole ] || return 0
      need ruby=ruby /usr/share/doc/ruby-omniauth-openid-connect=ruby-omniauth-openid-connect /usr/share/doc/ruby-webrick=ruby-webrick
      need_conda django-admin "django-allauth=$allauth_version" requests pyjwt cryptography
      ;;
    dependencies)
      [ "$form" = whole ] || return 0
      need dnsmasq=dnsmasq-base
      need_networks
      need_stores
      ;;
    custody) need_stores ;;
    life) [ "$form" = short ] || need_conda minio "minio-server=$minio_version" ;;
    browser | accessibility)
      need chromium-headless-shell=chromium-headless-shell
      need_modules scripts/e2e/browser
      [ "$form" = whole ] || return 0
      need chromium=chromium firefox-esr=firefox-esr rclone=rclone apache2=apache2-bin \
        /usr/lib/apache2/modules/mod_auth_openidc.so=libapache2-mod-auth-openidc
      need_nginx
      need_python
      need_conda geckodriver "geckodriver=$geckodriver_version"
      need_conda oauth2-proxy "oauth2-proxy=$oauth2_proxy_version"
      ;;
    unit)
      [ "$form" = whole ] || return 0
      need systemd-analyze=systemd pgbouncer=pgbouncer /usr/share/doc/php-fpm=php-fpm /usr/share/php/Sabre/DAV=php-sabre-dav
      need_networks
      need_stores
      need_conda minio "minio-server=$minio_version"
      need_modules apps/storage/storagetest/solid
      ;;
    distance)
      need_networks
      [ "$form" = short ] || need wrk=wrk python3=python3
      ;;
    chaos | countries | hostile | macos) need_networks ;;
    platforms)
      tools_of windows
      tools_of webkit
      tools_of arm64
      ;;
    windows) need ip=iproute2 /usr/lib/wine/wine64=wine,wine64 x86_64-w64-mingw32-ld=binutils-mingw-w64-x86-64 ;;
    webkit)
      need ip=iproute2 WebKitWebDriver=webkit2gtk-driver,fonts-dejavu-core xvfb-run=xvfb xauth=xauth
      need_node
      ;;
    arm64) need ip=iproute2 qemu-aarch64=qemu-user ;;
    mutants)
      need_networks
      need_stores
      ;;
    programs) [ "$form" = short ] || need_node ;;
    benchmarks)
      need wrk=wrk etcd=etcd-server rclone=rclone pg_createcluster=postgresql python3=python3
      need_networks
      need_nginx
      need_conda minio "minio-server=$minio_version"
      ;;
    release)
      need debootstrap=debootstrap systemd-nspawn=systemd-container
      need_networks
      need_node
      need_python
      scripts/release/machine.sh make "$cache/debian-first-day" caddy,prometheus,openssh-server,iproute2
      [ "$form" = whole ] || return 0
      need age=age skopeo=skopeo umoci=umoci man=man-db groff=groff-base lintian=lintian systemd-analyze=systemd
      need_conda minio "minio-server=$minio_version"
      scripts/release/machine.sh make "$cache/debian"
      ;;
  esac
}

# install_tools NAME... installs what these suites need. The name tools stands for all.
install_tools() {
  local name part
  # shellcheck disable=SC2046 # a name is one word
  [[ " $* " != *' tools '* ]] || set -- $(names)

  need curl=curl,ca-certificates openssl=openssl unzip=unzip mount=mount unshare=util-linux pgrep=procps
  go mod download
  need_go "gotest.tools/gotestsum@$gotestsum_version"
  for name; do
    for part in ${directories[$name]:-$name}; do tools_of "$part"; done
  done
}

run_tools() { echo "To run tests with the tag e2e by hand: export PATH=$cache/bin:\$PATH"; }
