#!/bin/sh
. /usr/local/lib/entry.sh
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"

POSTGRES_USER=$(setting POSTGRES_USER)
POSTGRES_PASSWORD=$(setting POSTGRES_PASSWORD)
POSTGRES_DB=$(setting POSTGRES_DB)
: "${POSTGRES_USER:=postgres}" "${POSTGRES_DB:=$POSTGRES_USER}"
export POSTGRES_USER POSTGRES_PASSWORD POSTGRES_DB
unset POSTGRES_USER_FILE POSTGRES_PASSWORD_FILE POSTGRES_DB_FILE
leave_root postgres "$PGDATA /run/postgresql" "$@"
[ ! -f "$PGDATA/PG_VERSION" ] || exec "$@"

sql() { PGHOST=/run/postgresql psql -Xq -v ON_ERROR_STOP=1 -U "$POSTGRES_USER" "$@"; }

method=${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}
[ -n "$POSTGRES_PASSWORD" ] || [ "$method" = trust ] || fail 'set POSTGRES_PASSWORD'
initdb --auth trust -U "$POSTGRES_USER" $POSTGRES_INITDB_ARGS
echo "host all all all $method" >>"$PGDATA/pg_hba.conf"
pg_ctl start -o "-h ''"
echo "ALTER ROLE CURRENT_USER PASSWORD :'password'" | sql -d postgres -v password="$POSTGRES_PASSWORD"
[ "$POSTGRES_DB" = postgres ] || sql -d postgres -c "CREATE DATABASE \"$POSTGRES_DB\""
load_seeds sql -d "$POSTGRES_DB"
pg_ctl stop
exec "$@"
