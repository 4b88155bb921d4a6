#!/usr/bin/env bash
# Runs RabbitMQ, to compare tabmq with it: scripts/unix/rabbitmq.sh FOLDER AMQP_PORT MANAGEMENT_PORT. It listens on 127.0.0.1, and Erlang takes
# the two ports after the last. Without arguments it only installs RabbitMQ, from conda-forge into ~/.cache/tabmq. Further arguments
# are a command of rabbitmqctl for that server. DELAYED_PLUGIN may name a folder with the plugin for `x-delayed-message`.
# STOMP_PORT and WEB_STOMP_PORT enable the STOMP plugins on these ports. MORE_PLUGINS is a comma-separated list of further plugins.
# RABBITMQ_RELEASE chooses another release, such as 3.13.7.
set -euo pipefail

VERSION=${RABBITMQ_RELEASE:-4.2.5}
home=${XDG_CACHE_HOME:-$HOME/.cache}/tabmq/rabbitmq-$VERSION
if [ ! -f "$home/.done" ]; then
  command -v micromamba >/dev/null || { echo "RabbitMQ is installed with micromamba, which is missing" >&2; exit 1; }
  micromamba create --yes --quiet --prefix "$home" --channel conda-forge "rabbitmq-server=$VERSION" >&2
  touch "$home/.done"
fi
[ $# -gt 0 ] || exit 0

folder=$1 port=$3
export HOME=$folder PATH=$home/bin:$PATH ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=$((port + 2)) RABBITMQ_NODENAME=rabbit@localhost
if [ $# -gt 3 ]; then
  RABBITMQ_CTL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}' exec "$home/lib/rabbitmq/sbin/rabbitmqctl" "${@:4}"
fi

plugins=rabbitmq_management,rabbitmq_shovel,rabbitmq_shovel_management,rabbitmq_consistent_hash_exchange,rabbitmq_sharding
plugins+=,rabbitmq_random_exchange,rabbitmq_recent_history_exchange,rabbitmq_jms_topic_exchange${MORE_PLUGINS:+,$MORE_PLUGINS}
plugins+=${DELAYED_PLUGIN:+,rabbitmq_delayed_message_exchange}${STOMP_PORT:+,rabbitmq_stomp}${WEB_STOMP_PORT:+,rabbitmq_web_stomp}
echo "[$plugins]." >"$folder/plugins"
cat >"$folder/rabbitmq.conf" <<CONF
listeners.tcp.1 = 127.0.0.1:$2
management.tcp.ip = 127.0.0.1
management.tcp.port = $port
distribution.listener.interface = 127.0.0.1
collect_statistics_interval = 500
CONF
if [ -n "${STOMP_PORT:-}" ]; then
  echo "stomp.listeners.tcp.1 = 127.0.0.1:$STOMP_PORT"
elif [ -n "${WEB_STOMP_PORT:-}" ]; then
  echo 'stomp.listeners.tcp = none'
fi >>"$folder/rabbitmq.conf"
if [ -n "${WEB_STOMP_PORT:-}" ]; then
  printf 'web_stomp.tcp.ip = 127.0.0.1\nweb_stomp.tcp.port = %s\n' "$WEB_STOMP_PORT" >>"$folder/rabbitmq.conf"
fi
export RABBITMQ_PLUGINS_DIR=$home/lib/rabbitmq/plugins${DELAYED_PLUGIN:+:$DELAYED_PLUGIN}
export RABBITMQ_DIST_PORT=$((port + 1)) RABBITMQ_CONFIG_FILE=$folder/rabbitmq.conf
export RABBITMQ_MNESIA_BASE=$folder/data RABBITMQ_LOG_BASE=$folder/log RABBITMQ_ENABLED_PLUGINS_FILE=$folder/plugins
# Started here, so that it is in this process group, and ends with it.
epmd &
exec "$home/lib/rabbitmq/sbin/rabbitmq-server"
