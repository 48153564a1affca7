#!/bin/sh
. /usr/local/lib/entry.sh
case $1 in -* | *.conf) set -- redis-server "$@" ;; esac
[ "$1" = redis-server ] || exec "$@"
leave_root redis /data "$@"
# The official image's server is compiled with protected mode off, but Debian's is not.
exec "$@" --protected-mode no
