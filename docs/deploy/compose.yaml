# A country, a resolver, a gate, a wallet's host and a connector, each under a profile of its name. See docs/guides/containers.md.
# All ports are on this machine's loopback: put a proxy with HTTPS in front of them.
name: dcann

x-server: &server
  image: ${DCANN_IMAGE:?name the image, such as dcann:VERSION}
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 1m
  mem_limit: 2g
  logging: {driver: json-file, options: {max-size: 20m, max-file: "5"}}

# A directory, not single files: a container would not see a file that is replaced, such as a renewed certificate.
x-settings: &settings {type: bind, target: /etc/dcann, read_only: true, bind: {create_host_path: false}}

x-proxy: &proxy {DCANN_TRUSTED_PROXIES: 172.28.74.1/32} # this machine, as the containers see it

x-health: &health {interval: 10s, timeout: 5s, start_period: 1m}

x-node: &node
  <<: *server
  profiles: [country]
  command: [serve]
  env_file: country/backups.env # so that it notices a lost or rolled-back volume
  environment: &node-environment
    <<: *proxy
    DCANN_CONFIG: /etc/dcann/node.yaml
    DCANN_MANUAL_FOUNDING: "true" # nodes on empty volumes wait for an operator
  healthcheck: {<<: *health, test: [CMD, dcann, health, "http://127.0.0.1:7400"]}

# Each backup service also runs the operator's commands, such as a restore.
x-node-backup: &node-backup
  <<: *server
  profiles: [country]
  command: [backup, --every=24h, --changes-every=1m, --keep=7]
  env_file: country/backups.env
  environment: *node-environment

# A directory of this machine, so that docker compose down --volumes leaves it alone. With a bucket, it stays empty.
x-backups: &backups
  type: bind
  source: ${DCANN_BACKUPS:?name a directory on another disk}/country
  target: /var/backups/dcann
  bind: {create_host_path: false}

services:
  node-0:
    <<: *node
    networks: {default: {aliases: [node-0.nodes]}}
    ports: ["127.0.0.1:7401:7400"]
    volumes: [{<<: *settings, source: ./country/D/node-0}, "node-0:/var/lib/dcann", {<<: *backups, read_only: true}]
  node-0-backup:
    <<: *node-backup
    volumes: [{<<: *settings, source: ./country/D/node-0}, "node-0:/var/lib/dcann", *backups]
  node-1:
    <<: *node
    networks: {default: {aliases: [node-1.nodes]}}
    ports: ["127.0.0.1:7402:7400"]
    volumes: [{<<: *settings, source: ./country/D/node-1}, "node-1:/var/lib/dcann", {<<: *backups, read_only: true}]
  node-1-backup:
    <<: *node-backup
    volumes: [{<<: *settings, source: ./country/D/node-1}, "node-1:/var/lib/dcann", *backups]
  node-2:
    <<: *node
    networks: {default: {aliases: [node-2.nodes]}}
    ports: ["127.0.0.1:7403:7400"]
    volumes: [{<<: *settings, source: ./country/D/node-2}, "node-2:/var/lib/dcann", {<<: *backups, read_only: true}]
  node-2-backup:
    <<: *node-backup
    volumes: [{<<: *settings, source: ./country/D/node-2}, "node-2:/var/lib/dcann", *backups]
  node-3:
    <<: *node
    profiles: [added]
    networks: {default: {aliases: [node-3.nodes]}}
    ports: ["127.0.0.1:7404:7400"]
    volumes: [{<<: *settings, source: ./country/D/node-3}, "node-3:/var/lib/dcann", {<<: *backups, read_only: true}]
  node-3-backup:
    <<: *node-backup
    profiles: [added]
    volumes: [{<<: *settings, source: ./country/D/node-3}, "node-3:/var/lib/dcann", *backups]
  node-4:
    <<: *node
    profiles: [added]
    networks: {default: {aliases: [node-4.nodes]}}
    ports: ["127.0.0.1:7405:7400"]
    volumes: [{<<: *settings, source: ./country/D/node-4}, "node-4:/var/lib/dcann", {<<: *backups, read_only: true}]
  node-4-backup:
    <<: *node-backup
    profiles: [added]
    volumes: [{<<: *settings, source: ./country/D/node-4}, "node-4:/var/lib/dcann", *backups]
  resolver:
    <<: *server
    profiles: [resolver]
    command: [resolver]
    environment:
      <<: *proxy
      DCANN_CONFIG: /etc/dcann/resolver.yaml
    healthcheck: {<<: *health, test: [CMD, dcann, health, "http://127.0.0.1:7420"]}
    ports: ["127.0.0.1:7420:7420"]
    volumes:
      - {<<: *settings, source: ./resolver}
      - resolver:/var/lib/dcann
  gate:
    <<: *server
    profiles: [gate]
    command: [gate]
    environment: &gate-environment
      <<: *proxy
      DCANN_CONFIG: /etc/dcann/gate.yaml
      STATE_DIRECTORY: /var/lib/dcann-revocations # for the marker file that keeps it from starting as a new gate
    healthcheck: {<<: *health, test: [CMD, dcann, health, "http://127.0.0.1:7431"]}
    ports: ["127.0.0.1:7430:7430", "127.0.0.1:7431:7431"]
    volumes:
      - {<<: *settings, source: ./gate}
      - gate:/var/lib/dcann
      # It must outlive the gate's volume, so name a directory on another disk.
      - &journal
        type: bind
        source: ${DCANN_REVOCATIONS:-./revocations}
        target: /var/lib/dcann-revocations
        bind: {create_host_path: false}
  gate-backup:
    <<: *server
    profiles: [gate]
    command: [gate, backup, --every=24h, --journal-every=1m, --keep=7]
    env_file: gate/backups.env
    environment: *gate-environment
    volumes:
      - {<<: *settings, source: ./gate}
      - gate:/var/lib/dcann
      - *journal
      - {<<: *backups, source: "${DCANN_BACKUPS}/gate"}
  wallet:
    <<: *server
    profiles: [wallet]
    command: [wallet, serve]
    environment:
      <<: *proxy
      DCANN_CONFIG: /etc/dcann/wallet.yaml
    healthcheck: {<<: *health, test: [CMD, dcann, health, "http://127.0.0.1:7440"]}
    ports: ["127.0.0.1:7440:7440"]
    volumes:
      - {<<: *settings, source: ./wallet}
      - wallet:/var/lib/dcann
  connector:
    <<: *server
    profiles: [connector]
    command: [connector]
    env_file: connector/backups.env # so that it notices a lost or rolled-back volume
    environment:
      <<: *proxy
      DCANN_CONFIG: /etc/dcann/connector.yaml
      STATE_DIRECTORY: /var/lib/dcann-started # for the marker file that keeps it from starting as a new connector
    healthcheck: {<<: *health, test: [CMD, dcann, health, "http://127.0.0.1:7482"]}
    ports: ["127.0.0.1:7480:7480", "127.0.0.1:7481:7481", "127.0.0.1:7482:7482"] # only 7480 is for the proxy
    volumes:
      - {<<: *settings, source: ./connector}
      - connector:/var/lib/dcann
      - {<<: *backups, source: "${DCANN_BACKUPS}/connector", read_only: true}
      - {<<: *backups, source: "${DCANN_BACKUPS}/started", target: /var/lib/dcann-started}
  connector-backup:
    <<: *server
    profiles: [connector]
    command: [connector, backup, --every=24h, --keep=7]
    env_file: connector/backups.env
    environment: {DCANN_CONFIG: /etc/dcann/connector.yaml}
    volumes:
      - {<<: *settings, source: ./connector}
      - connector:/var/lib/dcann
      - {<<: *backups, source: "${DCANN_BACKUPS}/connector"}

networks:
  default:
    ipam:
      config: [{subnet: 172.28.74.0/24, gateway: 172.28.74.1}]

volumes: {node-0: {}, node-1: {}, node-2: {}, node-3: {}, node-4: {}, resolver: {}, gate: {}, wallet: {}, connector: {}}
