# Starts a Kubernetes of one machine. start.sh reads this file.
# shellcheck shell=bash

machine=10.72.0.1 # on the pods' bridge; the files in kubernetes/ have it too
services=10.73.0.0/24

make_network() {
  ip link add pods address 02:72:00:00:00:01 type bridge # by default, a bridge's address changes with its ports
  ip address add $machine/24 dev pods
  ip link set pods up
  ip route add $services dev pods
}

# One certificate and one token serve all components.
make_credentials() {
  local token
  token=$(openssl rand -hex 20)
  echo "$token,operator,operator,system:masters" >tokens.csv
  openssl ecparam -name prime256v1 -genkey -noout -out key.pem
  openssl req -new -x509 -key key.pem -subj /CN=sandbox -addext subjectAltName=IP:$machine -out cert.pem

  kubectl config set-cluster sandbox --server https://$machine:6443 --certificate-authority cert.pem --embed-certs
  kubectl config set-credentials operator --token "$token"
  kubectl config set-context sandbox --cluster sandbox --user operator
  kubectl config use-context sandbox
}

# Each pod begins with a container that only sleeps. No image can be pulled, so this makes one.
load_pause_image() {
  umoci init --layout pause
  umoci new --image pause:local
  umoci insert --image pause:local "$(command -v catatonit)" /catatonit
  umoci config --image pause:local --config.entrypoint /catatonit --config.entrypoint=-P
  tar -c -C pause . | ctr images import --base-name images.example/pause -
}

# load_image FILE TAG
load_image() {
  local name
  name=$(tar -xOf "$1" manifest.json | jq -r '.[0].RepoTags[0]')
  ctr images import "$1"
  ctr images tag "docker.io/library/$name" "images.example/dcann:$2"
}

# No provisioner runs, so each claim takes the next of these volumes. None is used twice.
make_volumes() {
  local number
  for number in {1..30}; do
    mkdir -p "/var/lib/volumes/$number/lost+found"
    sed "s/NUMBER/$number/g" volume.yaml
  done | kubectl create -f -
}

start_kubernetes() {
  make_network
  make_credentials

  daemon containerd --config containerd.toml
  daemon etcd --data-dir /var/lib/etcd --unsafe-no-fsync
  await curl -sf http://127.0.0.1:2379/health
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $machine --service-cluster-ip-range $services \
    --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-issuer sandbox --service-account-key-file cert.pem --service-account-signing-key-file key.pem
  await ctr version
  load_pause_image
  await kubectl get --raw /readyz

  daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --flex-volume-plugin-dir /var/lib/flex
  daemon kube-scheduler --config scheduler.yaml
  daemon kubelet --kubeconfig "$KUBECONFIG" --config kubelet.yaml --node-ip $machine
  daemon kube-proxy --config proxy.yaml
  daemon coredns
  make_volumes
  await kubectl wait node sandbox --for condition=Ready
}

export KUBECONFIG=/run/engine/kubernetes/kubeconfig CONTAINERD_NAMESPACE=k8s.io
(
  cd /run/engine/kubernetes || exit
  start_kubernetes >/var/log/start.log
)
