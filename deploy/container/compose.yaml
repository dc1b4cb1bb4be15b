---
# A cluster over three zones in containers: a network a zone for its clients, and one that links the nodes. Clients need
# a key and speak TLS, nodes know one another by certificates; the first start makes all certificates.
# See deploy/manual/compose.md. In this directory:
#   docker compose up --build --wait
#   ./create-keys n1 shop
#   docker compose run --rm application
#   docker compose kill -s KILL n1      # the other nodes still serve every queue

x-container: &container
  image: burrow
  # The service `authority` builds the image. Several builds of one tag would race.
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# Makes certificates where there are none yet, and ends. The keys of both authorities stay in a volume that no node has.
x-certificates: &certificates
  <<: *container
  restart: "no"
  network_mode: none
  healthcheck:
    disable: true
  volumes: ["authorities:/var/lib/burrow", "certificates:/certs"]

x-node: &node
  <<: *container
  restart: unless-stopped
  depends_on:
    certify-servers:
      condition: service_completed_successfully
  # Longer than a drain and the hand-over of leaders before it.
  stop_grace_period: 60s
  ulimits:
    nofile: ${BURROW_OPEN_FILES:-65536}
  # An image in the OCI format, which Podman builds, has no health check of its own.
  healthcheck:
    test: ["CMD", "/usr/bin/burrow", "status", "--timeout", "3"]
    interval: 5s
    timeout: 4s
    start_period: 60s
    retries: 3
  environment:
    # The engine restarts a node after every exit. After status 9, this file keeps it from opening its data.
    # Its volume is at /tmp, which every user can write, also in the image of 0.7.0.
    BURROW_DISK_FAILURE_MARKER: /tmp/disk-failed

services:
  authority:
    <<: *certificates
    build:
      context: ../..
      dockerfile: deploy/container/Dockerfile
    command: cert ca --out /var/lib/burrow --keep

  certify-nodes:
    <<: *certificates
    depends_on:
      authority:
        condition: service_completed_successfully
    command: cert node n1 n2 n3 --ca /var/lib/burrow --out /certs --days 3600 --keep

  certify-servers:
    <<: *certificates
    depends_on:
      certify-nodes:
        condition: service_completed_successfully
    command: cert server localhost 127.0.0.1 n1 n2 n3 --ca /var/lib/burrow --out /certs --days 3600 --keep

  n1:
    <<: *node
    hostname: n1
    command: >-
      serve --node n1 --zone a --auth keys --http https://0.0.0.0:8443 --admin 127.0.0.1:8081,https://0.0.0.0:8444
      --tls-certificate /certs/http.pem --tls-key /certs/http.key --tls-client-ca /certs/http-ca.pem
      --cluster 172.31.77.11:7700 --cluster-ca /certs/ca.pem
      --cluster-certificate /certs/n1.pem --cluster-key /certs/n1.key
      --secret-key-file /certs/secret-keys
      --join 172.31.77.11:7700,172.31.77.12:7700,172.31.77.13:7700 --bootstrap-expect 3
    ports: ["127.0.0.1:8443:8443", "127.0.0.1:8444:8444"]
    volumes: ["n1-data:/var/lib/burrow", "certificates:/certs:ro", "backups:/mnt/backups", "n1-marker:/tmp"]
    networks:
      zone-a:
      link:
        ipv4_address: 172.31.77.11

  n2:
    <<: *node
    hostname: n2
    command: >-
      serve --node n2 --zone b --auth keys --http https://0.0.0.0:8443 --admin 127.0.0.1:8081,https://0.0.0.0:8444
      --tls-certificate /certs/http.pem --tls-key /certs/http.key --tls-client-ca /certs/http-ca.pem
      --cluster 172.31.77.12:7700 --cluster-ca /certs/ca.pem
      --cluster-certificate /certs/n2.pem --cluster-key /certs/n2.key
      --secret-key-file /certs/secret-keys
      --join 172.31.77.11:7700,172.31.77.12:7700,172.31.77.13:7700 --bootstrap-expect 3
    ports: ["127.0.0.1:8543:8443", "127.0.0.1:8544:8444"]
    volumes: ["n2-data:/var/lib/burrow", "certificates:/certs:ro", "backups:/mnt/backups", "n2-marker:/tmp"]
    networks:
      zone-b:
      link:
        ipv4_address: 172.31.77.12

  n3:
    <<: *node
    hostname: n3
    command: >-
      serve --node n3 --zone c --auth keys --http https://0.0.0.0:8443 --admin 127.0.0.1:8081,https://0.0.0.0:8444
      --tls-certificate /certs/http.pem --tls-key /certs/http.key --tls-client-ca /certs/http-ca.pem
      --cluster 172.31.77.13:7700 --cluster-ca /certs/ca.pem
      --cluster-certificate /certs/n3.pem --cluster-key /certs/n3.key
      --secret-key-file /certs/secret-keys
      --join 172.31.77.11:7700,172.31.77.12:7700,172.31.77.13:7700 --bootstrap-expect 3
    ports: ["127.0.0.1:8643:8443", "127.0.0.1:8644:8444"]
    volumes: ["n3-data:/var/lib/burrow", "certificates:/certs:ro", "backups:/mnt/backups", "n3-marker:/tmp"]
    networks:
      zone-c:
      link:
        ipv4_address: 172.31.77.13

  # Sends one message. Replace it with your application, which needs only these two secrets.
  application:
    <<: *container
    profiles: [example]
    command: queue put shop/orders hello
    environment:
      BURROW_ENDPOINT: https://n1:8443,https://n2:8443,https://n3:8443
      BURROW_KEY_FILE: /run/secrets/shop.key
      BURROW_TLS_CA: /run/secrets/http-ca.pem
    secrets: [shop.key, http-ca.pem]
    networks: [zone-a, zone-b, zone-c]
    healthcheck:
      disable: true

secrets:
  shop.key:
    file: credentials/shop.key
  http-ca.pem:
    file: credentials/http-ca.pem

networks:
  zone-a:
  zone-b:
  zone-c:
  # Between the nodes alone; the peer transport and the control transport are reached from nowhere else.
  link:
    internal: true
    ipam:
      config:
        - subnet: 172.31.77.0/24

volumes:
  authorities:
  certificates:
  n1-data:
  n2-data:
  n3-data:
  backups:
  n1-marker:
  n2-marker:
  n3-marker:
