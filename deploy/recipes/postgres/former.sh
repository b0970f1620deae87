#!/bin/sh
# The entrypoint of the service whose place the recipe takes, in that service's own image. It serves a copy of the
# data to db-import. The volume is only read, so it stays a way back, and no second server ever writes to it.
set -eu
copy=/tmp/skep-former

answers() { pg_isready --quiet --host="$1" --port=5432 --username=postgres --dbname=postgres --timeout=3; }
has_primary() { answers "$SKEP_MEMBERS"; }

# Skep creates the members once the former task has stopped, so the data is complete when db-1 answers.
echo "Waiting for the members of $SKEP_MEMBERS."
until answers db-1 || has_primary; do sleep 1; done
if has_primary; then
  echo "The members have a database already, so nothing moves in."
  exit 0
fi

trap 'rm -rf $copy' EXIT
trap 'exit 143' INT TERM
rm -rf $copy
mkdir -m 755 $copy
if [ -d "$PGDATA" ] && [ ! -r "$PGDATA" ]; then
  echo "This user cannot read $PGDATA." >&2
  exit 1
fi
if [ -e "$PGDATA/PG_VERSION" ]; then
  echo "Copying $PGDATA."
  cp -RLp "$PGDATA" $copy/data # without links, which would lead the server back to the volumes
  rm -f $copy/data/postmaster.pid
fi

# Only the members are on this task's network.
printf '%s\n' 'local all all trust' 'host all all all trust' > $copy/hba.conf
chmod 644 $copy/hba.conf
unset POSTGRES_INITDB_WALDIR
PGDATA=$copy/data docker-entrypoint.sh "$@" -c data_directory=$copy/data -c hba_file=$copy/hba.conf \
  -c 'listen_addresses=*' -c port=5432 -c ssl=off -c archive_mode=off &
server=$!

until has_primary; do
  kill -0 $server 2> /dev/null || { echo "The former database has ended before its data has moved in." >&2; exit 1; }
  sleep 1
done
kill -INT $server
wait $server || true
echo "The data has moved into $SKEP_MEMBERS."
