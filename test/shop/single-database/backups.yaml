# Backs up the orders: skep deploy -c compose.yaml -c backups.yaml
volumes:
  pgdata:
    x-backup:
      schedule: "@hourly"
      keep: 24 hourly, 7 daily, 4 weekly
      dump: pg_dump --username=postgres --format=custom postgres
      load: pg_restore --username=postgres --dbname=postgres --clean --if-exists --exit-on-error
      check: psql --username=postgres --command='select count(*) from orders'
      verify: "0 5 * * 0"
