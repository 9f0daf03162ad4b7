# shellcheck shell=bash
# Stands in for the machines n1 and apps of the first day, in bash and in zsh. The servers are real, and run as children of the shell.
# Never run this by hand: withFixture first moves all these paths into a temporary directory.
mkdir -p /etc/dcann /var/backups /var/tmp /root/
cd "$(mktemp -d)" || exit
pids=$(mktemp -d)

ssh() {
  [ "$1" = root@n1.fr.example ] || [ "$1" = root@apps.fr.example ] || exit
  shift
  local laptop=$PWD
  cd /root/ || exit
  eval "$*" || exit
  cd "$laptop" || exit
}

scp() { cp "${@/#root@n1.fr.example:/}"; }

runuser() {
  [ "$1 $3" = '-u --' ] || exit
  shift 3
  "$@"
}

# start_server NAME COMMAND...
start_server() {
  "${@:2}" &
  echo $! >"$pids/$1"
}

stop_server() {
  local pid
  pid=$(cat "$pids/$1")
  rm "$pids/$1"
  kill "$pid"
  wait "$pid" || [ $? = 143 ]
}

stop_servers() {
  # shellcheck disable=SC2045 # in zsh, a pattern without a match is an error
  for name in $(ls "$pids"); do stop_server "$name"; done
}

start_unit() {
  case $1 in
  dcann)
    start_server "$1" dcann serve --config /etc/dcann/node.yaml
    dcann health --retry 2m http://127.0.0.1:7400
    ;;
  dcann-gate)
    start_server "$1" dcann gate --config /etc/dcann/gate.yaml
    dcann health --retry 2m http://127.0.0.1:7431
    ;;
  dcann-changes.service) dcann backup --config /etc/dcann/node.yaml --changes --dir /var/backups --retry 1m ;;
  *) echo "machine.sh lacks the unit $1" && exit 1 ;;
  esac
}

systemctl() {
  case $1 in
  start) start_unit "$2" ;;
  stop) stop_server "$2" ;;
  restart)
    stop_server "$2"
    start_unit "$2"
    ;;
  *) echo "machine.sh lacks systemctl $1" && exit 1 ;;
  esac
}

# start_registry [FLAG...] bootstraps three voters from the laptop's directory D. The flags go to dcann cluster init.
start_registry() {
  dcann cluster init --dir D --country xz --node n1=127.0.0.1:7590,127.0.0.1:7400 \
    --node n2=127.0.0.1:7592,127.0.0.1:7492 --node n3=127.0.0.1:7593,127.0.0.1:7493 "$@"
  cp -p D/n1/* /etc/dcann/
  sed 's,^data: .*,data: /var/lib/dcann,' D/n1/node.yaml >/etc/dcann/node.yaml
  for name in n2 n3; do start_server $name dcann serve --config D/$name/node.yaml; done
  start_unit dcann
  export DCANN_RETRY=1m
}
