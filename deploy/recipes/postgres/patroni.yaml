# programs/db-patroni adds the member's name, addresses and passwords.
scope: db
etcd3: { hosts: ["db-etcd-1:2379", "db-etcd-2:2379", "db-etcd-3:2379"] }
watchdog: { mode: "off" }
log: { level: WARNING } # INFO explains each decision, with a line every second

# A deployment applies a change of `dcs`. The rest is read once, when the database is created.
bootstrap:
  initdb: [data-checksums, { encoding: UTF8 }]
  post_bootstrap: psql --file=/etc/db/prepare.sql
  dcs:
    ttl: 20 # the least that Patroni accepts
    loop_wait: 1
    retry_timeout: 6
    primary_start_timeout: 20
    synchronous_mode: quorum
    synchronous_mode_strict: true
    check_timeline: true
    # Synchronous commit decides who may take over, however much was not yet acknowledged.
    maximum_lag_on_failover: 1099511627776

postgresql:
  listen: "*:5432"
  data_dir: /data/postgres
  custom_conf: /etc/db/postgresql.conf
  pgpass: /tmp/pgpass
  use_unix_socket: true
  pre_promote: db-fence
  use_pg_rewind: true
  remove_data_directory_on_rewind_failure: true
  basebackup: [no-slot, { checkpoint: fast }] # with a slot, half a clone would acknowledge commits
  bin_name: { pg_basebackup: guarded-pg_basebackup, pg_rewind: guarded-pg_rewind }
  pg_hba:
    - local all all trust
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256
