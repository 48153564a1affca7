#!/bin/sh
. /usr/local/lib/entry.sh
case $1 in -*) set -- mariadbd "$@" ;; esac
case $1 in mariadbd | mysqld) ;; *) exec "$@" ;; esac

for key in ROOT_PASSWORD USER PASSWORD DATABASE; do
  value=$(setting "MARIADB_$key" "MYSQL_$key")
  export "MARIADB_$key=$value" "MYSQL_$key=$value"
  unset "MARIADB_${key}_FILE" "MYSQL_${key}_FILE"
done
leave_root mysql '/var/lib/mysql /run/mysqld' "$@"
[ ! -d /var/lib/mysql/mysql ] || exec "$@"

sql() { MYSQL_PWD=$password mariadb --host=localhost --user=root "$@"; }
quoted() { printf "'%s'" "$(printf %s "$1" | sed "s/['\\\\]/&&/g")"; }

[ -z "$MARIADB_RANDOM_ROOT_PASSWORD$MYSQL_RANDOM_ROOT_PASSWORD" ] || MARIADB_ROOT_PASSWORD=$(xxd -p -l 16 /dev/urandom)
[ -n "$MARIADB_ROOT_PASSWORD$MARIADB_ALLOW_EMPTY_ROOT_PASSWORD$MYSQL_ALLOW_EMPTY_PASSWORD" ] ||
  fail 'set MARIADB_ROOT_PASSWORD'
mariadb-install-db --force --skip-test-db --auth-root-authentication-method=normal
"$@" --skip-networking &
server=$!
password=
until sql -e 'DO 1' 2>/dev/null; do
  kill -0 $server || fail 'the temporary server exited'
  sleep 0.2
done
{
  echo "DELETE FROM mysql.global_priv WHERE user = 'root' AND host <> 'localhost'; FLUSH PRIVILEGES;"
  for host in localhost %; do
    echo "GRANT ALL ON *.* TO root@'$host' IDENTIFIED BY $(quoted "$MARIADB_ROOT_PASSWORD") WITH GRANT OPTION;"
  done
  [ -z "$MARIADB_DATABASE" ] || echo "CREATE DATABASE \`$MARIADB_DATABASE\`;"
  if [ -n "$MARIADB_USER" ]; then
    echo "CREATE USER $(quoted "$MARIADB_USER") IDENTIFIED BY $(quoted "$MARIADB_PASSWORD");"
    [ -z "$MARIADB_DATABASE" ] || echo "GRANT ALL ON \`$MARIADB_DATABASE\`.* TO $(quoted "$MARIADB_USER");"
  fi
} | sql --init-command="SET sql_mode = '', sql_log_bin = 0"
password=$MARIADB_ROOT_PASSWORD
load_seeds sql $MARIADB_DATABASE
kill $server
wait $server
exec "$@"
