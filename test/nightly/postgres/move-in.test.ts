// The data of a project's own PostgreSQL moves into three real members, on one engine.
import { beforeAll, describe, expect, test } from "vitest";

import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import { importDatabaseImage } from "../../databases/images.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { DATABASE_IMAGE, RECIPE_FOLDER } from "../../postgres/images.js";
import { MembersOnEngine } from "../../postgres/members-on-engine.js";
import { commandLine } from "../../setup/command-line.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const SHOP = {
  POSTGRES_USER: "my-shop",
  POSTGRES_PASSWORD: "it's @ secret",
  POSTGRES_INITDB_ARGS: "--encoding=UTF8",
};

/** The server is killed, so the last rows are only in its WAL. */
function written(sql: string): string {
  return `docker-entrypoint.sh postgres &> /tmp/log &
    until pg_isready --quiet --host=127.0.0.1; do kill -0 $!; sleep 0.2; done
    psql --quiet --username="$POSTGRES_USER" --set=ON_ERROR_STOP=on <<'END'\n${sql}\nEND`;
}

const DATA = `
  create extension pgcrypto;
  create table orders (id serial primary key, item text);
  insert into orders (item) select 'CREATE DATABASE ' || n from generate_series(1, 1000) n;
  set password_encryption = md5;
  create role readers; create role reporter login password 'old' in role readers;
  grant select on orders to readers;
  alter database "my-shop" set work_mem = '7MB';
  select lo_from_bytea(4711, 'picture');
  create database "a=b c" owner reporter template template0 locale_provider icu icu_locale 'de';`;

const WITH_VECTOR =
  "create extension pgcrypto; update pg_extension set extname = 'vector' where extname = 'pgcrypto';";

/** The official image has this rule, and its stand-in lacks it. */
const FOR_CLIENTS =
  "copy (select 'host all all all scram-sha-256') to program 'cat >> pg_hba.conf';";

const NO_CLIENTS = "copy (select 'local all all trust') to program 'cat > pg_hba.conf';";

const CHECKSUM =
  "shopt -s globstar; for file in /data/**; do [[ -d $file ]] || cat $file; done | sha256sum";

describeWithEngine("the place of a project's own PostgreSQL", (socket) => {
  const engine = commandLine(["docker", "--host", `unix://${socket}`], {
    ...process.env,
    DOCKER_BUILDKIT: "0",
  });

  async function untilReady(members: MembersOnEngine): Promise<void> {
    await eventuallyPasses(async () => {
      for (const name of ["db-1", "db-2", "db-3"]) await members.exec(name, "db-ready >&2");
    }, patienceMs(120_000)).catch(async (cause: unknown) => {
      throw new Error((await members.logOf("sql-former")) + (await members.logOf("db-1")), {
        cause,
      });
    });
  }

  beforeAll(async () => {
    await buildOnDebian([{ dockerSocket: socket }], RECIPE_FOLDER, DATABASE_IMAGE);
    await importDatabaseImage(engine, "postgres");
  }, SET_UP_TIMEOUT_MS);

  describe("is taken", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("with all roles and databases, and the former volume stays as it was", async () => {
      await using members = new MembersOnEngine(engine, SHOP);
      await members.onVolume(written(DATA));
      const before = await members.onVolume(CHECKSUM);
      await members.start();
      await untilReady(members);
      const ask = (login: string, sql: string) =>
        members.exec("db-2", `${login} psql --host=db-1 -qAtc "${sql}"`);
      const asShop = `PGUSER=my-shop PGPASSWORD="it's @ secret"`;
      const asReporter = "PGUSER=reporter PGPASSWORD=old PGDATABASE=my-shop";
      expect(await ask(asShop, "insert into orders default values returning id > 1000")).toBe("t");
      const facts =
        "current_setting('is_superuser'), current_setting('work_mem'), encode(lo_get(4711), 'escape')";
      expect(await ask(asShop, `select ${facts}, length(digest('a', 'sha1'))`)).toBe(
        "on|7MB|picture|20",
      );
      expect(await ask(asReporter, "select count(*) from orders")).toBe("1001");
      const other = "select datdba::regrole, datlocale from pg_database where datname = 'a=b c'";
      expect(await ask(asShop, other)).toBe("reporter|de");
      await expect(ask("PGUSER=my-shop PGPASSWORD=wrong", "select")).rejects.toThrow(
        "authentication failed",
      );

      await members.announcePrimary();
      expect(await members.endOf("sql-former")).toMatch(/The data has moved into sql.*exit 0$/s);
      expect(await members.onVolume(CHECKSUM)).toBe(before);
    });

    test("at the first deployment, as postgres, and a backup has the databases that the application creates", async () => {
      await using members = new MembersOnEngine(engine, {
        POSTGRES_PASSWORD: "secret",
        INIT_SQL: "create table orders as select 'honey' as item",
      });
      await members.start();
      await untilReady(members);
      const ask = (sql: string) =>
        members.exec("db-2", `PGPASSWORD=secret psql --host=db-1 -qAtc "${sql}"`);
      expect(await ask("table orders")).toBe("honey");
      await ask("create database toots");
      await members.exec("db-1", "psql toots -c 'create table posts as select 7'");
      await members.runPolicy("db-1", "dump", "> /tmp/dump");
      await ask("drop table orders");
      await ask("drop database toots");
      await members.runPolicy("db-1", "load", "< /tmp/dump");
      await members.runPolicy("db-1", "check");
      await untilReady(members);
      expect(await members.exec("db-1", "psql toots -Atc 'table posts'")).toBe("7");
      expect(await ask("update orders set item = item returning item")).toBe("honey");
      expect(await ask("select timeline_id from pg_control_checkpoint()")).toBe("1");
    });

    test.each([
      ["", /The schema of sql loads.*exit 0$/s],
      [WITH_VECTOR, /The database my-shop uses vector: .*exit 1$/s],
      [`alter role "my-shop" password 'other';`, /POSTGRES_PASSWORD must be .*exit 1$/s],
    ])("after a check of the running server: %s", async (sql, result) => {
      await using members = new MembersOnEngine(engine, SHOP);
      await members.onVolume(written(`${FOR_CLIENTS}${sql || DATA}`));
      expect(await members.check()).toMatch(result);
    });

    test("after no check that the server's rules shut out", async () => {
      await using members = new MembersOnEngine(engine, SHOP);
      await members.onVolume(written(`${NO_CLIENTS}${DATA}`));
      expect(await members.check()).toMatch(/pg_hba.conf.*service scale \w+_sql=0.*exit 1$/s);
    });

    test("by no member if the image lacks an extension", async () => {
      await using members = new MembersOnEngine(engine, SHOP);
      await members.onVolume(written(WITH_VECTOR));
      await members.start();
      expect(await members.endOf("db-1")).toMatch(
        /The database my-shop uses vector: add the Debian package to `packages` of x-postgres.\nexit 1$/,
      );
      await expect(members.exec("db-2", "pg_isready")).rejects.toThrow();
    });
  });
});
