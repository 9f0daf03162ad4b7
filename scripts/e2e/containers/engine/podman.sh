# Starts Podman, for Docker Compose. start.sh reads this file.
# shellcheck shell=bash

# Podman leaves the timing of health checks to systemd, which does not run here. Compose needs only the first good result.
health_checks() {
  while sleep 3; do
    podman ps --quiet --filter health=starting --filter health=unhealthy | xargs -rn 1 podman healthcheck run || true
  done
}

# load_image FILE TAG
load_image() {
  local loaded
  loaded=$(podman load --quiet --input "$1")
  podman tag "${loaded##* }" "docker.io/library/dcann:$2"
}

# Netavark 1.4 gives its bridge no MAC address, so the bridge takes the lowest of its ports. When that container is removed, the
# others lose their gateway until their ARP entries expire, unless the kernel announces the new address.
echo 1 >/proc/sys/net/ipv4/conf/all/arp_notify

cp /run/engine/containers.conf /etc/containers/
export STORAGE_DRIVER=overlay DOCKER_HOST=unix:///run/podman.sock

daemon podman system service --time 0 "$DOCKER_HOST"
await docker compose ls
daemon health_checks
