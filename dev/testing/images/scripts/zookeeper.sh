#!/bin/sh
. /usr/local/lib/entry.sh
[ "$1" != zkServer.sh ] || leave_root zookeeper "$ZOO_DATA_DIR $ZOO_DATA_LOG_DIR /logs" "$@"

[ -f "$ZOO_DATA_DIR/myid" ] || echo "${ZOO_MY_ID:-1}" >"$ZOO_DATA_DIR/myid"
[ -f "$ZOO_CONF_DIR/zoo.cfg" ] || printf '%s\n' >"$ZOO_CONF_DIR/zoo.cfg" \
  "dataDir=$ZOO_DATA_DIR" \
  "dataLogDir=$ZOO_DATA_LOG_DIR" \
  "tickTime=${ZOO_TICK_TIME:-2000}" \
  "initLimit=${ZOO_INIT_LIMIT:-5}" \
  "syncLimit=${ZOO_SYNC_LIMIT:-2}" \
  "4lw.commands.whitelist=${ZOO_4LW_COMMANDS_WHITELIST:-srvr}" \
  admin.enableServer=false \
  ${ZOO_SERVERS:-clientPort=2181} $ZOO_CFG_EXTRA
exec "$@"
