#!/bin/sh
# Runs before a pod is stopped. A pod beyond "replicas" hands everything over and leaves the cluster. Any other waits until the cluster can do without it.
set -u
. "$(dirname "$0")/api.sh"

# The service needs a moment to send its clients elsewhere, and a node that drains would refuse their writes.
sleep 5
silent=0
while :; do
  if ! get_replicas; then
    # These answers mean that the StatefulSet or its account was deleted, so all pods stop. After any other the pod stays a member.
    case $status in 401 | 403 | 404) exit 0 ;; *) replicas= ;; esac
  fi
  [ "$replicas" != 0 ] || exit 0

  if state=$(harper node_state json=true); then silent=0; else silent=$((silent + 1)); fi
  if [ $silent -gt 0 ]; then
    # A node that does not run can hand nothing over, and is missed already.
    [ $silent -lt 5 ] || exit 1
  elif printf %s "$state" | grep -Eq '"state": *"removed"'; then
    exit 0
  elif [ -n "$replicas" ] && [ "$ordinal" -ge "$replicas" ]; then
    harper remove_node "hostname=$NODE_HOSTNAME" wait=20 && exit 0
    # A pod that never found a cluster has none to leave.
    harper cluster_status json=true | grep -q '"connections": \[\]' && exit 0
  else
    harper ok_to_stop wait=20 && exit 0
    # Of one or two pods none can be spared, however long it waits.
    [ "${replicas:-3}" -gt 2 ] || exit 0
  fi
  sleep 2
done
