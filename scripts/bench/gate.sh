# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with bench.sh
# The rows of a gate against nginx and MinIO. Read by table.sh.

# typed COMMAND …: a command of dcann whose messages matter only if it fails
typed() { "$bin/dcann" "$@" 2>>"$base/typed.log" || die "dcann $1 $2 has failed: $(tail -n 3 "$base/typed.log")"; }

# accredited NAME FLAG …: registers an organisation, and prints its identifier
accredited() {
  local id
  typed key new --out "$1.pem" >/dev/null
  typed key new --out "$1-sign.pem" >/dev/null
  id=$(typed org create --rotation "$1.pem" --sign-key "$1-sign.pem" --name "$1" "${@:2}")
  typed org status --accreditation-key node/accreditation.pem --status active "$id" >/dev/null
  echo "$id"
}

# start_gate: a gate with the files of www, which shop.grant lets a company read. Sets location
start_gate() {
  local vault shop request
  start_node "$PWD/node"
  await_node
  export DCANN_REGISTRY=http://$http DCANN_WALLET=$PWD/wallet DCANN_RETRY=1m
  next_port
  vault=$(accredited vault --role provider --endpoint "http://localhost:$port/")
  shop=$(accredited shop --role recipient --domain localhost:1 --use ServicePersonalisation:PurchasesAndSpendingHabit)
  typed trust >trust.txt
  export DCANN_TRUST=$PWD/trust.txt
  rm -f "$base/gate.ready"
  "$bin/dcann" gate --provider "$vault" --sign-key vault-sign.pem --data gate --http "127.0.0.1:$port" \
    --requests-per-second -1 --ready-file "$base/gate.ready" 2>"$base/gate.log" &
  pids[gate]=$!
  await_member gate
  typed wallet init >/dev/null
  typed vault add files --class PurchasesAndSpendingHabit --provider "$vault" >/dev/null
  typed vault put files www/. >/dev/null
  request=$(typed request --key shop-sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit --life P1D \
    --redirect-uri http://localhost:1/back "$shop")
  typed fetch grant --key shop-sign.pem "$request" "$(typed grant approve --yes "$request")" >shop.grant
  location=$(typed token --key shop-sign.pem shop.grant -o json | grep -om1 'http://localhost[^"]*/s/[^"]*')
}

# start_nginx: serves www with the settings of Debian's package, but without its access log. Sets nginx_url
start_nginx() {
  next_port
  nginx_url=http://127.0.0.1:$port/
  cat >nginx.conf <<END
daemon off; user $(id -un); worker_processes auto; pid nginx.pid; events {}
http {
  sendfile on; tcp_nopush on; access_log off;
  $(printf '%s_temp_path tmp; ' client_body proxy fastcgi uwsgi scgi)
  server { listen 127.0.0.1:$port; root www; }
}
END
  nginx -p "$PWD" -e stderr -c nginx.conf 2>nginx.log &
  pids[nginx]=$!
  curl -sf --retry 20 --retry-connrefused --retry-delay 1 -o /dev/null "${nginx_url}small" || die "nginx does not answer: $(cat nginx.log)"
}

# start_minio: one server on one directory. Sets minio_host
start_minio() {
  next_port
  minio_host=127.0.0.1:$port
  export MINIO_ROOT_USER=benchmark MINIO_ROOT_PASSWORD=benchmark
  MINIO_BROWSER=off MINIO_UPDATE=off minio server --quiet --certs-dir certs --address "$minio_host" objects >minio.log 2>&1 &
  pids[minio]=$!
  curl -sf --retry 120 --retry-all-errors --retry-delay 1 -o /dev/null "http://$minio_host/minio/health/cluster" ||
    die "MinIO does not answer: $(cat minio.log)"
}

# reads URL CONNECTIONS [TOKEN]: prints requests a second; ends the run if any request failed
reads() {
  wrk -t1 -c"$2" -d"${duration}s" --timeout 30s ${3:+-H "Authorization: Bearer $3"} "$1" >"$base/report"
  ! grep -qE 'Non-2xx|Socket errors' "$base/report" || die "not every answer was a success: $(cat "$base/report")"
  awk '/^Requests\/sec/ {print $2}' "$base/report"
}

# gate_row FILE CONNECTIONS WHAT
gate_row() {
  local ours=() theirs=() signed=() presigned token i
  presigned=$("$bin/presign" "$minio_host" "www/$1")
  for i in $(seq "$rounds"); do
    token=$(typed token --key shop-sign.pem shop.grant)
    ours+=("$(reads "${location/localhost/127.0.0.1}$1" "$2" "$token")")
    theirs+=("$(reads "$nginx_url$1" "$2" "$token")")
    signed+=("$(reads "$presigned" "$2")")
    say "  round $i: ${ours[-1]}/s, nginx ${theirs[-1]}/s, MinIO ${signed[-1]}/s"
  done
  row "reads of $3 under a grant against nginx, $2 connections" '' "$(paired ours theirs)" \
    "$(middle "${ours[@]}")/s of $(middle "${theirs[@]}")/s"
  row "the same against MinIO's presigned reads" '≥ 1.0' "$(paired ours signed)" "$(middle "${ours[@]}")/s of $(middle "${signed[@]}")/s"
}

measure_gate() {
  command -v nginx >/dev/null || die 'the row gate needs nginx: apt install nginx'
  command -v minio >/dev/null || die 'the row gate needs MinIO: put minio on PATH'
  build ./scripts/bench/presign
  rm -rf "$base/gate"
  mkdir -p "$base/gate/www"
  cd "$base/gate" || exit
  head -c 1024 /dev/urandom >www/small
  head -c 10000000 /dev/urandom >www/large
  start_gate
  start_nginx
  start_minio
  gate_row small 32 '1 KB'
  gate_row large 4 '10 MB'
  end nginx
  end minio KILL
  end gate
  stop_node TERM
  unset DCANN_REGISTRY DCANN_WALLET DCANN_RETRY DCANN_TRUST MINIO_ROOT_USER MINIO_ROOT_PASSWORD
  cd "$OLDPWD" || exit
  rm -rf "$base/gate"
}
