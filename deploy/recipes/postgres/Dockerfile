FROM debian:13-slim

# Debian's mirrors keep only the newest patch release of a package, so the pins leave that open.
# Another date installs the newest ones. `x-postgres` sets all arguments of this file.
ARG PATCHED=2026-12-31
RUN mkdir /etc/postgresql-common \
 && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
 && printf 'path-exclude=/usr/lib/*/%s*\n' libLLVM libz3 bitcode llvmjit > /etc/dpkg/dpkg.cfg.d/no-jit \
 && groupadd --gid 5432 postgres \
 && useradd --uid 5432 --gid postgres --home-dir /var/lib/postgresql postgres \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      postgresql-17 'patroni=4.0.*' 'etcd-server=3.5.*' 'etcd-client=3.5.*' \
      python3-etcd python3-psycopg2 jq procps wget \
      pgbackrest ca-certificates openssl openssh-server systemd-standalone-sysusers \
 && rm -rf /var/lib/apt/lists/* /etc/ssh/ssh_host_* \
 && install --directory --owner postgres --group postgres /data

# The locales by which a database may sort its text, besides C.UTF-8. The official image uses en_US.UTF-8.
ARG LOCALES=""
RUN for name in en_US.UTF-8 $LOCALES; do localedef --inputfile="${name%.*}" --charmap="${name#*.}" "$name" || exit; done

ARG PACKAGES=""
RUN [ -z "$PACKAGES" ] || { apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends $PACKAGES \
 && rm -rf /var/lib/apt/lists/*; }

COPY patroni.yaml postgresql.conf prepare.sql /etc/db/
COPY programs/ /usr/local/bin/
RUN chmod 644 /etc/db/* && chmod 755 /usr/local/bin/* \
 && ln -s db-guard /usr/local/bin/guarded-pg_basebackup \
 && ln -s db-guard /usr/local/bin/guarded-pg_rewind \
 && printf '%s\n' 'auth required pam_exec.so expose_authtok quiet /usr/local/bin/db-check-password' \
      'account required pam_permit.so' > /etc/pam.d/postgresql

ARG DB_USER=app
ARG DB_NAME=app
ARG DB_SUPERUSER=false
ENV PATH=/usr/lib/postgresql/17/bin:/usr/local/bin:/usr/bin LANG=C.UTF-8 \
    PGDATA=/data/postgres PATRONICTL_CONFIG_FILE=/tmp/patroni.json \
    DB_SERVICE=db DB_USER=$DB_USER DB_NAME=$DB_NAME DB_SUPERUSER=$DB_SUPERUSER

ARG AUTH_METHOD=scram-sha-256
ARG SETTINGS=""
ARG PATRONI="{}"
ARG SETUP=""
RUN PYTHONDONTWRITEBYTECODE=1 db-configure
USER postgres
RUN db-check-files
CMD ["db-start"]
