#!/bin/bash
# Behaves as the official image does: an empty volume is initialized through a temporary server without a TCP port.
set -euo pipefail
if [[ $UID == 0 ]]; then
  install -d -o postgres -m 700 "$PGDATA"
  install -d -o postgres /run/postgresql
  exec setpriv --reuid=postgres --regid=postgres --clear-groups "$0" "$@"
fi

if [[ ! -e $PGDATA/PG_VERSION ]]; then
  export PGUSER=${POSTGRES_USER:-postgres}
  PGPASSWORD=${POSTGRES_PASSWORD:-$(< "$POSTGRES_PASSWORD_FILE")}
  export PGPASSWORD
  database=${POSTGRES_DB:-$PGUSER}
  initdb --no-sync --username="$PGUSER" --pwfile=<(echo "$PGPASSWORD") ${POSTGRES_INITDB_ARGS:+"$POSTGRES_INITDB_ARGS"}
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  pg_ctl start --wait --options="-c listen_addresses="
  [[ $database == postgres ]] || createdb "$database"
  # A load that does not wait has the time to meet this server.
  sleep 4
  psql --set=ON_ERROR_STOP=1 --dbname="$database" --command="${INIT_SQL:-}"
  pg_ctl stop --wait --mode=fast
fi
exec "$@"
