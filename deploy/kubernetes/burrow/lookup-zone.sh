#!/bin/sh
# Run by the init container: writes the pod's settings file, with the zone of the Kubernetes node added.
set -eu
host=$KUBERNETES_SERVICE_HOST
case $host in *:*) host="[$host]" ;; esac
node=$(curl --silent --show-error --fail --max-time 30 --cacert /etc/burrow/api/ca.crt \
  --header "Authorization: Bearer $(cat /etc/burrow/api/token)" \
  "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$NODE_NAME?pretty=true")
zone=$(echo "$node" | sed -n 's|^ *"topology\.kubernetes\.io/zone": "\([^"]*\)".*|\1|p')
if [ -z "$zone" ]; then
  echo "$NODE_NAME has no label topology.kubernetes.io/zone; add it, or install the chart with zone.source=none" >&2
  exit 1
fi
{ cat "/etc/burrow/config/$POD_NAME.conf" && echo "zone = $zone"; } >/run/burrow/burrow.conf
