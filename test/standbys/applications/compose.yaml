# Three applications that store orders: in MariaDB, in SQLite, and as uploads with a row in MariaDB.
x-standby: ${STANDBY:-true}

x-application: &application
  image: skep/node-sql:1
  pull_policy: never
  configs: [{ source: server, target: /server.mjs }]

services:
  db:
    image: skep/mariadb:1
    pull_policy: never
    environment:
      MARIADB_ROOT_PASSWORD: example-root
      MARIADB_DATABASE: app
      MARIADB_USER: app
      MARIADB_PASSWORD: example
      INIT_SQL: |
        CREATE TABLE orders (id SERIAL PRIMARY KEY, item VARCHAR(100) UNIQUE);
        CREATE TABLE uploads LIKE orders;
    volumes: ["db:/var/lib/mysql"]

  mariadb:
    <<: *application
    command: [node, /server.mjs, mariadb]
    x-route: mariadb.${DOMAIN:-test}:3000

  sqlite:
    <<: *application
    command: [node, /server.mjs, sqlite]
    x-route: sqlite.${DOMAIN:-test}:3000
    volumes: ["sqlite:/data"]

  uploads:
    <<: *application
    command: [node, /server.mjs, uploads]
    x-route: uploads.${DOMAIN:-test}:3000
    volumes: ["uploads:/data"]

configs:
  server: { file: ./server.js }

volumes:
  db:
  sqlite:
  uploads:
