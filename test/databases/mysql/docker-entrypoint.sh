#!/bin/bash
# Behaves as the official images of MariaDB and MySQL do: an empty volume is initialized through a temporary
# server without a TCP port, in which root has no password at first.
set -euo pipefail
data=/var/lib/mysql
if [[ $UID == 0 ]]; then
  install -d -o mysql "$data" /run/mysqld
  exec setpriv --reuid=mysql --regid=mysql --clear-groups "$0" "$@"
fi

setting() {
  for name in "MARIADB_$1" "MYSQL_$1"; do
    file=${name}_FILE
    if [[ ${!name:-} ]]; then echo "${!name}"; return; fi
    if [[ ${!file:-} ]]; then cat "${!file}"; return; fi
  done
}

if [[ ! -d $data/mysql ]]; then
  if [[ $1 == mariadbd ]]; then
    client=mariadb
    mariadb-install-db --datadir="$data" --skip-test-db --force --auth-root-authentication-method=normal
  else
    client=mysql
    mysqld --initialize-insecure
  fi
  "$@" --skip-networking &
  until "$client" --user=root --execute=''; do sleep 0.2; done
  # A load that does not wait has the time to meet this server.
  sleep 4
  root=$(setting ROOT_PASSWORD)
  [[ ! $(setting RANDOM_ROOT_PASSWORD) ]] || root=random$SRANDOM
  health=health$SRANDOM
  printf '[client]\nuser=healthcheck\npassword=%s\n' "$health" > "$data/.my-healthcheck.cnf"
  "$client" --user=root << SQL
ALTER USER root@localhost IDENTIFIED BY '$root';
DROP USER IF EXISTS root@'127.0.0.1', root@'::1', root@'$HOSTNAME';
CREATE USER root@'%' IDENTIFIED BY '$root';
GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
/*M! GRANT PROXY ON ''@'%' TO root@'%' WITH GRANT OPTION */;
CREATE USER healthcheck@localhost IDENTIFIED BY '$health';
CREATE DATABASE $(setting DATABASE);
CREATE USER $(setting USER) IDENTIFIED BY '$(setting PASSWORD)';
GRANT ALL ON $(setting DATABASE).* TO $(setting USER);
USE $(setting DATABASE);
${INIT_SQL:-}
SQL
  kill $!
  wait
fi
exec "$@"
