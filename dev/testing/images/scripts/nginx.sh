#!/bin/sh
set -e
case $1 in -*) set -- nginx "$@" ;; esac
[ "$1" = nginx ] || exec "$@"
for hook in /docker-entrypoint.d/*.sh; do
  [ ! -x "$hook" ] || "$hook"
done
# The master process stays root, and changes the user of its workers.
exec "$@"
