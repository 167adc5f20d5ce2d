#!/bin/bash
# Runs a member's command in a pod, as the same process:
#
#   start.sh SECRET NEWER PROGRAM --config FILE [ARGUMENT]...
#
# NEWER is FILE with keys that release 0.3.0 refuses.  It replaces FILE if PROGRAM knows them all.
# PROGRAM gets SIGHUP whenever Kubernetes has changed the mounted folder SECRET, unless that is "".
secret=$1 newer=$2 program=$3 file=$5
shift 5
# A container's first process ignores the signals that it does not catch.
trap 'exit 0' TERM INT

said=$("$program" --check --config "$newer" "$@" 2>&1)
if [[ $? == 2 && $said == *': unknown key'* ]]; then
  printf '%s\n' "$said" "start.sh: $program does not know these keys, so it gets $file" >&2
else
  file=$newer
fi

if [[ $secret ]]; then
  # Kubernetes changes all files at once, by replacing this link.
  seen=$(readlink "$secret/..data")
  while sleep 2 && kill -0 $$ 2>/dev/null; do
    now=$(readlink "$secret/..data")
    [[ $now == "$seen" ]] || kill -HUP $$
    seen=$now
  done &
fi
exec "$program" --config "$file" "$@"
