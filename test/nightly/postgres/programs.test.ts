// The programs of the PostgreSQL recipe that need no cluster, each in a container of its image.
import { spawnSync } from "node:child_process";

import { beforeAll, describe, expect, test } from "vitest";

import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import { blocksOf } from "../../postgres/guide.js";
import { DATABASE_IMAGE, RECIPE_FOLDER } from "../../postgres/images.js";
import { ProjectFolder } from "../../project-folder.js";
import { stackOf } from "../../recipe-project.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

/** Scripts run as root, so that they can change the files. The recipe's programs run as postgres. */
const PRELUDE = `
  exec 2>&1
  cd /etc/db
  as_postgres() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
  mkdir /run/secrets; echo one > /run/secrets/db_password; echo two > /run/secrets/db_admin_password
`;

const WITH_SERVER = `
  SKEP_VERIFICATION=1 db-start &> /tmp/server.log &
  until pg_isready --quiet; do sleep 0.2; done
  psql -qc "create database old template template0 locale 'en_US.utf8'"
  psql -q old -c "create table words as select unnest(array['a', 'B', 'c']) as word"
  psql -q old -c "create table numbers as select generate_series(1, 100000)"
  pg_dump --format=custom --compress=0 old | cat > /tmp/old.dump
  order() { psql app -Atc "select string_agg(word, '' order by word) from words"; }
  databases() { psql -Atc "select string_agg(datname, ' ' order by 1) from pg_database where datname ~ '^app'"; }
`;

/** etcd has the settings of a database of Skep 0.4.0, with max_connections from `patronictl edit-config`. */
const WITH_ETCD = `
  etcd --data-dir=/tmp/etcd &> /tmp/etcd.log &
  until etcdctl put /service/db/config '{"ttl": 20, "loop_wait": 1, "retry_timeout": 6,
    "postgresql": {"parameters": {"max_connections": 200}}}' &> /dev/null; do sleep 0.2; done
  stored() { etcdctl get /service/db/config --print-value-only | jq -c "$1"; }
  db-store-settings joins
`;

const append = (file: string, line: string) => `cat >> ${file} <<'END'\n${line}\nEND`;
const replace = (from: string, to: string) => `sed -i 's|${from}|${to}|' patroni.yaml`;

const MISTAKES = [
  [append("setup.sql", "create role reader;"), "fails when it runs a second time"],
  [append("setup.sql", "grant select on orders to app;"), "fails on an empty database"],
  [append("setup.sql", "create table if not exists notes ();"), "No backup could be restored"],
  [append("postgresql.conf", "wrok_mem = 5MB"), 'unrecognized configuration parameter "wrok_mem"'],
  [append("postgresql.conf", "shared_buffers = much"), 'parameter "shared_buffers": "much"'],
  [append("postgresql.conf", "shared_preload_libraries = missing"), "PostgreSQL does not start"],
  [append("postgresql.conf", "port = 5433"), "port = 5433 is not possible"],
  [append("postgresql.conf", "max_connections = 20"), "which begin at 25"],
  [append("patroni.yaml", "  - ["), "patroni.yaml is no valid YAML"],
  [replace("pre_promote:", "pre_promot:"), "Patroni has no setting postgresql.pre_promot"],
  [replace("db-fence", "db-fense"), "runs db-fense, which the image lacks"],
  [replace("checkpoint: fast", "checkpoint: quick"), "postgresql.basebackup is invalid"],
  [replace("ttl: 20", "ttl: 10"), "bootstrap.dcs.ttl is invalid"],
  [replace("retry_timeout: 6", "retry_timeout: 10"), "ttl must be at least"],
  [replace("scope: db", "scope: shop"), "scope must be db"],
  [replace("host replication replicator", "host all replicator"), "must let replicator connect"],
  [replace("all all all scram-sha-256", "all all all scram"), "invalid authentication method"],
  [replace("loop_wait: 1", "postgresql: { parameters: { jit: on } }"), "contradicts off"],
] as const;

describeWithEngine("the recipe's programs", (socket) => {
  function run(script: string, image = DATABASE_IMAGE): string {
    const flags = ["--rm", "--network=none", "--user=root", "--add-host=db-etcd-1:127.0.0.1"];
    const command = ["--host", `unix://${socket}`, "run", ...flags, image, "bash", "-c"];
    return spawnSync("docker", [...command, PRELUDE + script], { encoding: "utf8" }).stdout.trim();
  }

  const runWithServer = (script: string, image?: string) =>
    run(`as_postgres bash -c "$(cat <<'END'\n${WITH_SERVER}${script}\nEND\n)"`, image);

  beforeAll(async () => {
    await buildOnDebian([{ dockerSocket: socket }], RECIPE_FOLDER, DATABASE_IMAGE);
  }, SET_UP_TIMEOUT_MS);

  describe("db-check-files", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test.each(MISTAKES)("refuses %s", (edit, cause) => {
      const output = run(`${edit}\nas_postgres db-check-files; echo "exit $?"`);
      expect(output).toContain(cause);
      expect(output).toMatch(/exit 1$/);
    });

    test("accepts what needs the memory, the certificate or the secrets of a host", () => {
      const edits = [
        append("postgresql.conf", "shared_buffers = 500GB\nssl = on\nmax_connections = 300"),
        append(
          "setup.sql",
          "\\set other `cat /run/secrets/other`\nalter role app password :'other';",
        ),
        append("setup.sql", blocksOf("A second database", "sql")[0]!),
        replace("host all all all", "hostssl all all 10.0.0.0/8"),
      ];
      expect(run(`${edits.join("\n")}\nas_postgres db-check-files; echo "exit $?"`)).toBe("exit 0");
    });
  });

  describe("db-start", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test.each(["\\n", "one\\r\\n", "one\\ntwo\\n"])("refuses the password %s", (text) => {
      expect(run(`printf '${text}' > /run/secrets/db_password; timeout 20 db-start`)).toContain(
        "db_password must be one line",
      );
    });
  });

  describe("db-archive", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test.each(["try", "patroni-settings joins"])("%s refuses an own archive_command", (words) => {
      const output = run(`${append("postgresql.conf", "archive_command = 'wal-g wal-push %p'")}
        echo '{"Address": "s3:example.invalid/a", "KeepDays": 1, "Env": []}' > /run/secrets/db_archive
        db-archive ${words} < /run/secrets/db_archive; echo "exit $?"`);
      expect(output).toMatch(/^postgresql.conf sets archive_command, .*\nexit 1$/);
    });
  });

  describe("db-ready", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("lets a new standby wait until Skep knows how setup.sql fares on the primary", () => {
      const script = `
        initdb --no-sync --auth=trust > /dev/null; pg_ctl start --silent --log=/tmp/primary.log
        pg_basebackup --host=127.0.0.1 --checkpoint=fast --no-sync --write-recovery-conf -D /data/standby
        export PGPORT=5433; pg_ctl start --silent --log=/tmp/standby.log -D /data/standby
        cd /tmp; echo '{"restapi": {"listen": "127.0.0.1:8008"}}' > patroni.json
        echo '{"state": "running", "replication_state": "streaming"}' > read-only-quorum
        python3 -m http.server --bind=127.0.0.1 8008 &> /dev/null &
        until psql -Atc 'select status from pg_stat_wal_receiver' | grep -q streaming && db-ready > /dev/null; do sleep 0.2; done
        as_new() { rm -f data-checked; db-ready && echo ready; }
        touch setup-due; db-ready && echo ready; as_new
        touch --date='1 minute ago' setup-awaited; as_new
        rm setup-due setup-awaited; as_new`;
      expect(run(`as_postgres bash -c "$(cat <<'END'\n${script}\nEND\n)"`).split("\n")).toEqual([
        "ready",
        "it waits for setup.sql on the primary",
        "ready",
        "ready",
      ]);
    });
  });

  describe("db-store-settings", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("applies and takes back changes of the files, and keeps a value from edit-config", () => {
      const show = "db-store-settings joins; stored '[.ttl, .postgresql.parameters]'";
      const output = run(`${WITH_ETCD}
        ${replace("ttl: 20", "ttl: 30")}; echo 'wal_level = logical' >> postgresql.conf; ${show}
        ${replace("ttl: 30", "ttl: 20")}; sed -i /wal_level/d postgresql.conf; ${show}`);
      expect(output.split("\n")).toEqual([
        '[30,{"max_connections":200,"wal_level":"logical"}]',
        '[20,{"max_connections":200}]',
      ]);
    });

    test("refuses a change that contradicts such a value, until the file has had that value", () => {
      const deploy = (value: number) =>
        `echo 'max_connections = ${value}' >> postgresql.conf; db-store-settings joins
        stored .postgresql.parameters.max_connections\n`;
      const output = run(WITH_ETCD + deploy(100) + deploy(200) + deploy(100));
      expect(output.split("\n")).toEqual([
        expect.stringContaining("to 100, but patronictl edit-config has set it to 200"),
        "200",
        '"200"',
        '"100"',
      ]);
    });

    test("refuses changes that alter system overrides, or that come too late", () => {
      const output = run(`${WITH_ETCD}
        mkdir $PGDATA; echo "work_mem = '8MB'" > $PGDATA/postgresql.auto.conf
        echo 'work_mem = 5MB' >> postgresql.conf; ${replace("- data-checksums", "")}
        db-store-settings joins`);
      expect(output).toContain("alter system has set it to 8MB");
      expect(output).toContain("bootstrap.initdb, which has no effect");
    });
  });

  describe("db-load", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("keeps the order of rows through later dumps, or says that it changes", () => {
      const output = runWithServer(`
        db-load < /tmp/old.dump; order
        pg_dump --format=custom app | db-load; order
        sed s/en_US/de_DE/ /tmp/old.dump | db-load; order
        db-load --locale=C.UTF-8 < /tmp/old.dump; order`);
      expect(output.split("\n")).toEqual([
        "aBc",
        "aBc",
        expect.stringContaining("The image lacks the locale de_DE.utf8"),
        "aBc",
        expect.stringContaining("so the order of rows changes"),
        "Bac",
      ]);
    });

    test("brings all databases with their roles, privileges and settings to an empty server, or none", () => {
      const output = runWithServer(`
        psql -q --file=prepare.sql -c "create role reader login password 'a'" -c 'create database "a=b/c" owner reader'
        psql -q old -c "grant select on words to reader; grant create on database old to reader; alter database old set work_mem = '7MB'"
        db-dump-all > /tmp/all.tar
        psql -q -c 'drop database old' -c 'drop database "a=b/c"' -c 'drop role reader'
        all() { psql -Atc "select string_agg(datname || ':' || datdba::regrole, ' ' order by datname) from pg_database where oid > 5"; }
        head -c 500000 /tmp/all.tar | db-load --all; echo "exit $?"; all
        db-load --all < /tmp/all.tar; all
        psql -U reader old -qAtc "create schema mine; select string_agg(word, '' order by word), current_setting('work_mem') from words"
        db-dump-all | tar --list | cut -d/ -f1 | uniq | paste -s -d' '
        tar --extract --to-stdout --file=/tmp/all.tar old | pg_restore --list | grep -c 'TABLE DATA'`);
      expect(output.split("\n").slice(-7)).toEqual([
        expect.stringContaining("incomplete"),
        "exit 86",
        "app:app",
        "a=b/c:reader app:app app_replaced:app old:postgres",
        "aBc|7MB",
        "roles.sql a%3Db%2Fc app old the end",
        "2",
      ]);
    });

    test("leaves nothing behind if it fails or is ended", () => {
      const output = runWithServer(`
        head -c -100 /tmp/old.dump | db-load; databases
        mkfifo /tmp/input; db-load < /tmp/input &
        exec 3> /tmp/input; head -c 500000 /tmp/old.dump >&3
        databases; kill $!; wait $!; databases`);
      expect(output.split("\n")).toEqual([
        expect.stringContaining("end of file"),
        "app",
        expect.stringContaining("app_loading"),
        "The load was ended by SIGTERM.",
        "app",
      ]);
    });
  });

  describe("db-rows", { timeout: SET_UP_TIMEOUT_MS }, () => {
    /** The database app is the restored copy, and its clone is the live one. */
    const WITH_CLONE = `
      createdb app
      psql -q app -c 'create table "Orders" (id int generated always as identity primary key, note text);
        create table items (id serial primary key, "order" int references "Orders" on delete cascade);
        create table visits (page text);
        insert into "Orders" (note) select null from generate_series(1, 3);
        insert into items ("order") values (1), (3)'
      createdb --template=app live
      live() { psql -qAt live "$@"; }
      counts() { live -c 'select count(*), max(id) from "Orders"' -c 'select count(*) from items'; }
      order() { live -c "insert into \\"Orders\\" (note) select 'new' from generate_series(1, $1)"; }
    `;

    test("adds the missing rows, and turns no sequence back", () => {
      const output = runWithServer(`${WITH_CLONE}
        order 100; live -c 'delete from "Orders" where id < 3'
        db-rows items '"Orders"' | live; order 1; counts
        live -c 'truncate "Orders" restart identity cascade'
        db-rows items '"Orders"' | live; order 1; counts`);
      expect(output.split("\n").filter((line) => !line.startsWith("NOTICE"))).toEqual([
        "104|104",
        "2",
        "4|4",
        "2",
      ]);
    });

    test("creates a dropped table with the foreign keys to it", () => {
      const output = runWithServer(`${WITH_CLONE}
        live -c 'drop table "Orders" cascade' 2> /dev/null
        db-rows --dropped '"Orders"' | live; order 1
        live -c 'delete from "Orders" where id = 1'; counts`);
      expect(output.split("\n")).toEqual(["3|4", "1"]);
    });

    test("refuses a key that may be null, and lets the whole pipe fail", () => {
      const output = runWithServer(`${WITH_CLONE}
        psql -q app -c 'create unique index on visits (page)'
        db-rows visits | live; echo "exit $?"`);
      expect(output).toMatch(/visits has no primary key.*\nexit 3$/s);
    });

    test("changes nothing if a table is unknown, has no key, or exists already", () => {
      const output = runWithServer(`${WITH_CLONE}
        live -c 'delete from items'
        db-rows items ordres | live; db-rows items visits | live; db-rows --dropped items | live; counts`);
      expect(output).toMatch(
        /"ordres" does not exist.*visits has no primary key.*already exists.*\n0$/s,
      );
    });
  });

  describe("an extension from the guide", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("is restored with its data, and an image without it is not ready", async () => {
      using project = new ProjectFolder({
        "compose.yaml": blocksOf("Extensions", "yaml")[0]!,
        "setup.sql": blocksOf("Extensions", "sql")[0]!,
      });
      const args = stackOf(project).args!;
      await buildOnDebian([{ dockerSocket: socket }], RECIPE_FOLDER, "recipes/pgvector:1", args);

      const output = runWithServer(
        `psql -q --file=prepare.sql
        psql -q app -c "set role app; create table points as select '[3,4]'::vector as point"
        pg_dump --format=custom app | db-load
        psql app -Atc "select point <-> '[0,0]' from points"
        db-check-data
        psql -q app -c "update pg_extension set extname = 'removed' where extname = 'vector'"
        db-check-data`,
        "recipes/pgvector:1",
      );
      expect(output.split("\n")).toEqual([
        "5",
        "the image lacks the extension removed, which the database app uses",
      ]);
    });
  });
});
