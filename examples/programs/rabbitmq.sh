# Starts RabbitMQ with its files in this folder.
export RABBITMQ_MNESIA_BASE=$PWD/data RABBITMQ_LOG_BASE=$PWD/log RABBITMQ_LOGS=- RABBITMQ_CONFIG_FILE=$PWD/rabbitmq.conf
export RABBITMQ_ENABLED_PLUGINS_FILE=$PWD/plugins
# Erlang's threads spin and wake each other while they wait, which takes long under the simulator.
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+sbwt none +sbwtdcpu none +sbwtdio none +IOs false'
echo 'loopback_users = none' > rabbitmq.conf
# The first start writes files without syncing them, such as Erlang's cookie, and the server does not start if they are torn.
[ -d data ] || (sleep 1 && sync) &
exec /usr/lib/rabbitmq/bin/rabbitmq-server
