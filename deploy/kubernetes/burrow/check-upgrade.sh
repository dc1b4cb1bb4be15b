#!/bin/sh
# Run by a job before an upgrade or rollback. Fails if the update would stop a pod that a majority depends on.
#
# Kubernetes replaces the pods from the highest number down. It waits for each new pod, but ignores the state of the
# pods that it has not reached yet. An unready pod is therefore harmless only if no ready pod with a higher number
# is replaced.
set -eu
host=$KUBERNETES_SERVICE_HOST
case $host in *:*) host="[$host]" ;; esac

# Prints the JSON of the objects of API group $1 and kind $2 that match the label selector $3.
list() {
  curl --silent --show-error --fail --max-time 30 --cacert /etc/burrow/api/ca.crt \
    --header "Authorization: Bearer $(cat /etc/burrow/api/token)" --get --data-urlencode "labelSelector=$3" \
    --data pretty=false "https://$host:$KUBERNETES_SERVICE_PORT/$1/namespaces/$NAMESPACE/$2"
}

is_ready() {
  case $1 in *'"deletionTimestamp":'*) return 1 ;; esac
  printf '%s\n' "$1" | grep -q '"type":"Ready",[^}]*"status":"True"'
}

# Takes the JSON of a pod and its number.
is_replaced() {
  case $1 in *"\"checksum/pod\":\"$CHECKSUM\""*) return 1 ;; esac
  [ "$2" -ge "$PARTITION" ]
}

# Only a 503 is an objection. Release 0.2.0 lacks the route, and its network policy may not admit this job. The request
# carries no secret, and the certificate does not name the pod, so it is not verified.
is_needed() {
  address=$(printf '%s\n' "$1" | sed -n 's/.*"podIP":"\([^"]*\)".*/\1/p')
  case $address in *:*) address="[$address]" ;; esac
  [ "$(curl --silent --insecure --noproxy '*' --connect-timeout 2 --max-time 10 --output /dev/null \
    --write-out '%{http_code}' "https://$address:8444/healthz/safe-to-stop")" = 503 ]
}

# Sets $problem to the reason against the update, or to nothing.
find_problem() {
  problem='' ready='' unready='' removed='' needed=''
  pods=$(list api/v1 pods "$SELECTOR") || exit 1
  numbers=$(printf '%s\n' "$pods" | tr ',{' '\n' | sed -n 's|^"apps\.kubernetes\.io/pod-index":"\([0-9]*\)".*|\1|p' | sort -n)
  # During maintenance at most one pod exists.
  [ "$(echo "$numbers" | wc -l)" -gt 1 ] || return 0
  number=$(($(echo "$numbers" | tail -n 1) + 1))
  # Kubernetes also waits for a last pod that it has failed to create.
  stateful_set=$(list apis/apps/v1 statefulsets "$SELECTOR") || exit 1
  wanted=$(printf '%s\n' "$stateful_set" | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
  [ "${wanted:-0}" -le "$number" ] || number=$wanted
  while [ "$number" -gt 0 ] && [ -z "$problem" ]; do
    number=$((number - 1))
    name=$STATEFULSET-$number
    pod=$(list api/v1 pods "$SELECTOR,apps.kubernetes.io/pod-index=$number") || exit 1
    if ! is_ready "$pod"; then
      [ -z "$ready" ] || problem="$name is not ready, and Kubernetes would stop $ready first"
      [ "$number" -ge "$REPLICAS" ] || unready=$name
    elif [ "$number" -ge "$REPLICAS" ] && [ -n "$removed" ]; then
      problem="$removed and $name would be removed at once; decommission and remove one node at a time"
    elif [ -n "$removed" ] && is_replaced "$pod" "$number"; then
      problem="$removed would be removed while $name is replaced; lower replicas in an upgrade of its own"
    elif [ "$number" -ge "$REPLICAS" ] || is_replaced "$pod" "$number"; then
      ready=$name
      [ "$number" -lt "$REPLICAS" ] || removed=$name
      if [ -z "$unready$needed" ] && is_needed "$pod"; then
        needed="some shards would have no majority without $name; run burrow doctor"
      fi
    fi
  done
  problem=${problem:-$needed}
}

deadline=$(($(date +%s) + 20))
while find_problem; [ -n "$problem" ]; do
  if [ "$(date +%s)" -ge "$deadline" ]; then
    echo "The update is refused: $problem. To update anyway, pass --no-hooks to helm." >&2
    exit 1
  fi
  sleep 4
done
echo "The pods can be replaced one at a time."
