#!/bin/sh
. /usr/local/lib/entry.sh
case $1 in
  start-foreground)
    exec java -Xmx1000m $JVMFLAGS -cp '/usr/share/java/*' \
      org.apache.zookeeper.server.quorum.QuorumPeerMain "$ZOO_CONF_DIR/zoo.cfg"
    ;;
  status) echo srvr | nc 127.0.0.1 2181 | grep Mode ;;
  *) fail 'usage: zkServer.sh start-foreground|status' ;;
esac
