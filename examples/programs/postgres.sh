# Starts PostgreSQL with these further options, and creates the database before the first start.
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
if [ ! -d data ]; then
  rm -rf new
  initdb --pgdata new --auth trust
  printf 'host %s all 0.0.0.0/0 trust\n' all replication >> new/pg_hba.conf
  sync new/pg_hba.conf
  mv new data
  sync .
fi
rm -f data/postmaster.pid
exec postgres -D data -c listen_addresses='*' -c unix_socket_directories=/tmp -c synchronous_standby_names="$REPLICAS" "$@"
