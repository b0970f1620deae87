// Real servers of PostgreSQL, MariaDB and MySQL without health checks, behind entry points like the official ones.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { PRESET_NAMES } from "../../../shared/model/backup-presets.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { importDatabaseImage, MYSQL } from "../../databases/images.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: patienceMs(10 * 60_000) };
const PASSWORD = "a $ecret; of one";
const PASSWORD_FILE = "/run/secrets/password";
/** The table of the first start is in every new volume, and must not return with a restore. */
const INIT_SQL = "create table seed (id int);";
/** In a dump, this row is a line like those that the preset for PostgreSQL rewrites. */
const ROW = "CREATE ROLE é😀;";

interface Case {
  readonly title: string;
  readonly image: string;
  readonly backup: object | string;
  readonly environment: Readonly<Record<string, string>>;
  readonly command?: string;
  /** Runs the SQL on its input in the application's database, through the TCP port. */
  readonly client: string;
  /** Commands that create more than that database has, and one that needs all of it. */
  readonly more?: { readonly create: string; readonly use: string };
}

const SHOP = { DATABASE: "shop", USER: "shop", PASSWORD: "of-shop" };
const prefixed = (prefix: string, values: Record<string, string>) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`${prefix}_${name}`, value]));
const shopClient = (program: string) =>
  `MYSQL_PWD=of-shop ${program} --host=127.0.0.1 --user=shop --default-character-set=utf8mb4 -N shop`;
const withRoot = (program: string) => ({
  create: `MYSQL_PWD=$(cat ${PASSWORD_FILE}) ${program} --user=root --execute='create database \`the rest\`;
    use \`the rest\`; create function answer() returns int deterministic return 42;
    create view answers as select answer(); create user reader identified by "of-reader";
    grant select on \`the rest\`.* to reader'`,
  use: `MYSQL_PWD=of-reader ${program} --user=reader -N --execute='select * from \`the rest\`.answers'`,
});
const PSQL = `PGPASSWORD=$(cat ${PASSWORD_FILE}) psql -qAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p 5433 -U shop`;

const CASES: readonly Case[] = [
  {
    title: "postgres with its defaults",
    image: "postgres",
    backup: "postgres",
    environment: { POSTGRES_PASSWORD: "example" },
    client: "psql -qAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -U postgres",
  },
  {
    title: "postgres with another user and port, a password file and no trust",
    image: "postgres",
    backup: { preset: "postgres", keep: 3 },
    environment: {
      POSTGRES_USER: "shop",
      POSTGRES_PASSWORD_FILE: PASSWORD_FILE,
      POSTGRES_INITDB_ARGS: "--auth=scram-sha-256",
    },
    command: "postgres -p 5433",
    client: PSQL,
    more: {
      create: `${PSQL} -c "create role reader login password 'of-reader'" -c 'create database "the rest" owner reader' &&
        ${PSQL} -d 'the rest' -c 'set role reader; create view answers as select 42'`,
      use: "PGPASSWORD=of-reader psql -At -p 5433 -U reader -d 'the rest' -c 'table answers'",
    },
  },
  {
    title: "mariadb with a password file",
    image: "mariadb",
    backup: "mariadb",
    environment: prefixed("MARIADB", { ...SHOP, ROOT_PASSWORD_FILE: PASSWORD_FILE }),
    client: shopClient("mariadb"),
    more: {
      create: withRoot("mariadb").create,
      use: `mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf --execute='do 1' && ${withRoot("mariadb").use}`,
    },
  },
  {
    title: "mariadb with the names of MySQL and a random password of root",
    image: "mariadb",
    backup: "mariadb",
    environment: prefixed("MYSQL", { ...SHOP, RANDOM_ROOT_PASSWORD: "1", ROOT_PASSWORD: "unused" }),
    client: shopClient("mariadb"),
  },
  {
    title: "mysql with a password file",
    image: "mysql",
    backup: "mysql",
    environment: prefixed("MYSQL", { ...SHOP, ROOT_PASSWORD_FILE: PASSWORD_FILE }),
    client: shopClient("mysql"),
    more: withRoot("mysql"),
  },
  {
    title: "mysql with a random password of root",
    image: "mysql",
    backup: "mysql",
    environment: prefixed("MYSQL", { ...SHOP, RANDOM_ROOT_PASSWORD: "1" }),
    client: shopClient("mysql"),
  },
  {
    title: "mariadb with commands of its own, which read their input before they connect",
    image: "mariadb",
    backup: {
      dump: "mariadb-dump --user=root --add-drop-database --databases shop | base64",
      load: "base64 --decode | mariadb --user=root",
    },
    environment: prefixed("MARIADB", { ...SHOP, ALLOW_EMPTY_ROOT_PASSWORD: "1" }),
    client: shopClient("mariadb"),
  },
];

describeIf("databases", condaObstacle(RESTIC) ?? condaObstacle(MYSQL), () => {
  describeWithLab("on one host", () => {
    const cluster = useOwnLab({ hosts: 1, managers: 1 });
    const client = new BackupClient(cluster);
    const folder = join(cluster.dir, "repository");

    beforeAll(async () => {
      await importResticImage(cluster.engineOn("host1"));
      for (const name of PRESET_NAMES) await importDatabaseImage(cluster.engineOn("host1"), name);
      mkdirSync(folder);
      const passwordFile = `${folder}.password`;
      writeFileSync(passwordFile, PASSWORD);
      await client.skep("swarm", "update", "--silence-limit=30s");
      await client.skep("secret", "create", "password", passwordFile);
      const flags = [`--password-file=${passwordFile}`, "--schedule=@yearly"];
      await client.skep("backup", "setup", folder, ...flags);
    }, LONG.timeout);

    afterAll(() => rmSync(folder, { recursive: true, force: true }));

    async function deploy(stack: string, { backup, command, environment, image }: Case) {
      const db = {
        image: `skep/${image}:1`,
        command,
        environment: { ...environment, INIT_SQL },
        secrets: ["password"],
        volumes: [image === "postgres" ? "data:/data" : "data:/var/lib/mysql"],
        deploy: { update_config: { monitor: "1s" } },
      };
      const file = {
        services: { db },
        volumes: { data: { "x-backup": backup } },
        secrets: { password: { external: true } },
      };
      const words = ["deploy", "--resolve-image=never", "-c", "-", stack];
      expect(await cluster.skepOn("host1").run(words, JSON.stringify(file))).toMatchObject({
        code: 0,
      });
    }

    test.for(CASES)("$title is backed up, verified and restored", LONG, async (one) => {
      const stack = `case${CASES.indexOf(one)}`;
      const volume = `${stack}_data`;
      const shell = (script: string) =>
        client.skep("exec", `${stack}_db`, "--", "bash", "-c", script);
      const sql = (text: string) => shell(`${one.client} <<'SQL'\n${text}\nSQL`);
      const started = () => eventuallyPasses(() => sql("select 1"), patienceMs(180_000));
      await deploy(stack, one);
      await started();
      await sql(`drop table seed; create table notes (note text);
        insert into notes values ('${ROW}')`);
      if (one.more) await shell(one.more.create);

      expect(await client.skep("backup", "run", volume)).toContain("was restored");
      await sql("delete from notes");
      await client.skep("backup", "restore", volume);

      await started();
      expect(await sql("select note from notes")).toBe(ROW);
      await expect(sql("select * from seed")).rejects.toThrow("exist");
      if (one.more) expect(await shell(one.more.use)).toBe("42");
      await client.expectNoLeftovers();
      await client.skep("stack", "rm", stack);
    });

    test("a preset for another image names what it lacks", LONG, async () => {
      await deploy("wrong", { ...CASES[0]!, backup: "mariadb" });
      const { code, stderr } = await client.attempt("backup", "run", "wrong_data");
      expect(code).toBe(1);
      expect(stderr).toContain("the preset mariadb needs mariadb-dump, which this image lacks");
    });
  });
});
