#!/bin/bash
# Runs a member's command in a pod, as the same process, and sends it SIGHUP whenever Kubernetes has
# changed the mounted folder SECRET:
#
#   start.sh SECRET PROGRAM [ARGUMENT]...
secret=$1
shift

# Kubernetes changes all files at once, by replacing this link.
seen=$(readlink "$secret/..data")
while sleep 2 && kill -0 $$ 2>/dev/null; do
  now=$(readlink "$secret/..data")
  [[ $now == "$seen" ]] || kill -HUP $$
  seen=$now
done &
exec "$@"
