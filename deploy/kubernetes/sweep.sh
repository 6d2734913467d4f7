#!/bin/sh
# Runs beside the node of the first pod, whose process id is the argument. A pod that is down when "replicas" is lowered cannot drain, and stays a member.
# Its claim may have the only copy of its last writes, so this names it in the log, and removes it once the claim is deleted.
set -u
. "$(dirname "$0")/api.sh"

look() { get_replicas && get_claims; }

swept=
while sleep 20 && kill -0 "$1" 2>/dev/null; do
  look && [ "$replicas $claims" != "$swept" ] || continue
  # The members are read before the pods, so that one which has just been added is not taken for a former one.
  members=$(harper cluster_status json=true) && look && [ "$replicas" != 0 ] || continue
  swept="$replicas $claims"
  pattern=$(printf %s "$NODE_NAMES" | sed 's/\./\\./g; s/%d/\\([0-9][0-9]*\\)/')
  for number in $(printf '%s\n' "$members" | sed -n "s/.*\"name\": *\"$pattern\".*/\1/p" | sort -nu); do
    [ "$number" -ge "$replicas" ] || continue
    name=$(printf "$NODE_NAMES" "$number")
    swept=
    if printf '%s\n' $claims | grep -qx "$number"; then
      echo "$name is beyond replicas, and still a member. If its pod is gone, raise replicas and lower it again, or delete the claim data-$set_name-$number."
    else
      harper remove_node "hostname=$name"
    fi
  done
done
