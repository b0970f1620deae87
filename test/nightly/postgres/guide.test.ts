// The commands of docs/guides/database.md and docs/reference/postgres-details.md, and what they promise of ports and deployments.
// The tests share one database.
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";

import { importResticImage } from "../../backups/restic-image.js";
import { importDatabaseImage } from "../../databases/images.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { APPLICATION, askAsApplication, inApplication } from "../../postgres/application.js";
import { blocksOf } from "../../postgres/guide.js";
import { DATABASE_IMAGE, OFFLINE_MEMBERS } from "../../postgres/images.js";
import { OFFICIAL_STAND_IN } from "../../postgres/members-on-engine.js";
import { isReady, RunningDatabase } from "../../postgres/running-database.js";
import { describeWithLab } from "../../setup/requirements.js";
import { expectSuccess, SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

/** Prints why a login fails. */
const LOG_IN_FOREVER = `while sleep 0.5; do
  PGPASSWORD=$$(cat /run/secrets/db_password) psql -Atc "select 'logged in'"
done`;

const ASK_BY_URL = `sh -c 'env -i $(command -v psql) "$DATABASE_URL" -Atc "select current_user"'`;

/** The stand-in for the official image has its data in /data. */
const PUBLISHED_FILE = `name: wiki
services:
  app:
    image: ${DATABASE_IMAGE}
    pull_policy: never
    command: [sleep, infinity]
    stop_signal: SIGKILL
    environment: { PGHOST: sql, PGUSER: wiki, PGPASSWORD: pass@word }
    depends_on: [sql]
  sql:
    image: postgres:17
    pull_policy: never
    command: [postgres, -c, work_mem=8MB]
    environment:
      PGDATA: /data/17
      POSTGRES_USER: wiki
      POSTGRES_PASSWORD: pass@word
      INIT_SQL: copy (select 'host all all all scram-sha-256') to program 'cat >> pg_hba.conf'
    volumes: ["data:/data"]
volumes:
  data:
`;

const ADDITIONS = `services:
  sql: { x-postgres: { members: ${OFFLINE_MEMBERS} } }
  worker:
    extends: { file: wiki.yaml, service: app }
    environment: !override { DATABASE_URL: 'postgres://wiki:{{secret "sql_password" | urlquery}}@sql/wiki' }
    secrets: [sql_password]
`;

type Sections = Partial<Record<"services" | "volumes", object>>;

describeWithLab("the guide to PostgreSQL", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1 });
  let database: RunningDatabase;
  const ask = (sql: string) => askAsApplication(database, sql);
  const shell = (script: string) =>
    cluster.run("host1", [
      "bash",
      "-ec",
      `cd ${database.folder}; export DOCKER_BUILDKIT=0; ${script}`,
    ]);
  const follow = (title: string, block = 0) => shell(blocksOf(title, "sh")[block]!);
  const followFirstLine = (title: string) => shell(blocksOf(title, "sh")[0]!.split("\n")[0]!);
  const allMembers = async () => [
    ...(await database.members()),
    ...(await database.members("db-etcd")),
  ];
  const taskIds = async () => (await allMembers()).map(({ task }) => task.ID);

  function addToProject(title: string): void {
    const file = join(database.folder, "compose.yaml");
    const project = parse(readFileSync(file, "utf8")) as Sections;
    const added = parse(blocksOf(title, "yaml")[0]!) as Sections;
    const services = { ...project.services, ...added.services };
    const volumes = { ...project.volumes, ...added.volumes };
    writeFileSync(file, JSON.stringify({ ...project, services, volumes }));
  }

  async function onAllMembers(sql: string): Promise<string[]> {
    const members = await database.members();
    return Promise.all(
      members.map(({ task }) => database.skep("exec", task.ID, "--", "psql", "-Atc", sql)),
    );
  }

  async function removeVolumes(hosts: readonly string[]): Promise<void> {
    await database.skep("service", "rm", "shop_db", "shop_db-etcd");
    for (const host of hosts)
      for (const volume of ["shop_db-member", "shop_db-etcd-member"])
        await eventuallyPasses(async () => {
          await database.skep("volume", "rm", "--node", host, volume);
        });
  }

  let repository: Promise<unknown> | undefined;
  function provideRepository(): Promise<unknown> {
    repository ??= Promise.all(HOSTS.map((host) => importResticImage(cluster.engineOn(host)))).then(
      () =>
        shell(
          'mkdir repository; echo secret > password; skep backup setup "$PWD/repository" --password-file password',
        ),
    );
    return repository;
  }

  beforeAll(async () => {
    await cluster.skepOn("host1").output(["swarm", "update", "--silence-limit=20s"]);
    const { services } = parse(blocksOf("Add a new database", "yaml")[0]!) as {
      services: { web: { environment: object } };
    };
    const environment = { ...APPLICATION.environment, ...services.web.environment };
    const compose = { services: { web: { ...services.web, ...APPLICATION, environment } } };
    database = await RunningDatabase.start(cluster.lab, { stack: "shop", compose });
    await ask("create table orders as select 'honey' as item");
  }, SET_UP_TIMEOUT_MS);

  describe("on three hosts", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("the application reaches only port 5432, needs a password, and is no superuser", async () => {
      expect(await follow("Add a new database", 2)).toMatch(/PostgreSQL 17.*Quorum Standby/s);
      const addresses = (await allMembers()).flatMap(({ task }) =>
        task.NetworksAttachments!.map(({ Addresses }) => Addresses![0]!.split("/")[0]!),
      );
      const connect = `for address; do for port in 2379 2380 2381 5432 8008; do
        timeout 5 bash -c "< /dev/tcp/$address/$port" 2> /dev/null && echo $port & done; done; wait`;
      const command = ["bash", "-c", connect, "-", ...addresses];
      expect(await database.skep("exec", "shop_db", "--", ...command)).toContain("8008");
      expect((await inApplication(database, ...command)).stdout).toBe("5432\n".repeat(3));
      for (const user of ["app", "postgres", "replicator"]) {
        const { stderr } = await inApplication(database, "env", "PGPASSWORD=", "psql", "-wU", user);
        expect(stderr).toContain("no password supplied");
      }
      expect(await ask("show is_superuser")).toBe("off");
      expect(await shell(`skep exec -T web ${ASK_BY_URL}`)).toContain("app");
    });

    test("a standby may not be promoted while the other one follows the primary", async () => {
      const { task } = (await database.members()).find(
        (one) => one.task.Status.Role !== "primary",
      )!;
      const { code, stdout } = await database.run(["exec", task.ID, "--", "db-fence"]);
      expect([code, stdout]).toEqual([1, expect.stringContaining("does not follow this member")]);
    });

    test("a deployment of the application keeps the members, also from another builder", async () => {
      const before = await taskIds();
      const compose = { services: { web: { ...APPLICATION, hostname: "changed" } } };
      expectSuccess(await database.deploy(["--build-on=host2"], compose));
      expect(await taskIds()).toEqual(before);
    });

    test("an update that breaks replication holds at one standby, and its correction completes", async () => {
      const [before, primary] = [await database.members(), await database.primary()];
      database.configure({ restore_command: "sleep 1000" });
      expectSuccess(await database.deploy(["--detach"]));
      await eventuallyPasses(async () => {
        expect(await database.skep("service", "ps", "--no-trunc", "shop_db")).toContain(
          "PostgreSQL: starting",
        );
      });
      expect((await database.deploy(["--timeout=20s", "--rollback=false"])).code).toBe(1);
      const ids = await taskIds();
      expect(before.filter(({ task }) => ids.includes(task.ID))).toHaveLength(2);
      expect((await database.primary()).task.ID).toBe(primary.task.ID);
      await ask("update orders set item = item");

      database.configure({ work_mem: "5MB" });
      appendFileSync(
        join(database.folder, "postgres/setup.sql"),
        "create extension if not exists pageinspect;\n",
      );
      expectSuccess(await database.deploy());
      expect(await ask("show work_mem")).toBe("5MB");
    });

    test("a mistake in setup.sql fails the deployment before any member is replaced", async () => {
      const file = join(database.folder, "postgres/setup.sql");
      const [script, before] = [readFileSync(file, "utf8"), await taskIds()];
      appendFileSync(file, "create role reader;\n");
      const { code, stderr } = await database.deploy();
      writeFileSync(file, script);
      expect([code, stderr]).toEqual([1, expect.stringContaining("when it runs a second time")]);
      expect(await taskIds()).toEqual(before);
    });

    test("setup.sql that fails late and only on the data fails the deployment, while the database serves", async () => {
      const file = join(database.folder, "postgres/setup.sql");
      const script = readFileSync(file, "utf8");
      appendFileSync(
        file,
        `select pg_sleep(60) where to_regclass('orders') is not null;
         select 1 / (to_regclass('orders') is null)::int;\n`,
      );
      const { code, stderr } = await database.deploy(["--timeout=90s"]);
      await ask("update orders set item = item");
      writeFileSync(file, script);
      expectSuccess(await database.deploy());
      await database.whole();
      expect([code, stderr]).toEqual([1, expect.stringContaining("division by zero")]);
    });

    test("a backup is verified, and restored under a connection and after the loss of all volumes", async () => {
      await provideRepository();
      await follow("Back it up");
      await ask("delete from orders; create view later as table orders");
      const connection = inApplication(database, "psql", "-c", "select pg_sleep(1000)");
      await eventuallyPasses(async () => {
        expect(await ask("select wait_event from pg_stat_activity")).toContain("PgSleep");
      });
      await follow("Restoring a dump");
      expect((await connection).stderr).toContain("terminating connection");
      expect(await ask("select item, to_regclass('later') from orders")).toBe("honey|");

      await removeVolumes(HOSTS);
      await shell("skep deploy");
      expect(await ask("select to_regclass('orders')")).toBe("");
      await follow("Restoring a dump");
      expect(await ask("table orders")).toBe("honey");
    });

    test("a second database has its own backups", async () => {
      appendFileSync(
        join(database.folder, "postgres/setup.sql"),
        blocksOf("A second database", "sql")[0]!,
      );
      addToProject("A second database");
      await shell("skep deploy");
      const inReports = async (sql: string) =>
        (await inApplication(database, "psql", "-qAtc", sql, "reports")).stdout;
      await inReports("create table totals as select 7");
      await shell("skep backup run shop_db-reports; skep backup verify shop_db-reports");
      await inReports("drop table totals");
      await ask("create table newer ()");
      await shell("skep backup restore --yes shop_db-reports");
      expect(await inReports("table totals")).toBe("7\n");
      await ask("drop table newer");
    });

    test("two empty members wait, until they are told to go on with the third", async () => {
      // db-1 is among the empty ones, because only it can create a database.
      await removeVolumes((await database.members()).slice(0, 2).map(({ host }) => host));
      await expect(shell("skep deploy --timeout=30s --rollback=false")).rejects.toThrow(
        "no progress",
      );
      expect((await allMembers()).filter(isReady)).toEqual([]);
      addToProject("When two hosts");
      await follow("When two hosts");
      expect(await ask("update orders set item = item returning item")).toBe("honey");
      expect(await ask("show synchronous_standby_names")).toMatch(/^ANY 1 \("db-/);
    });

    test("the steps of a major upgrade", async () => {
      const etcdCluster = () =>
        shell("skep exec -T db-etcd etcdctl member list -w fields | grep ClusterID");
      const formerCluster = await etcdCluster();
      await follow("Major upgrades");
      addToProject("Major upgrades");
      await follow("Major upgrades", 1);
      // With the same id, a removed member that is still stopping would join the new members.
      expect(await etcdCluster()).not.toBe(formerCluster);
      expect(await ask("table orders")).toBe("honey");
    });

    test("a dump of another owner is moved in, and a truncated one changes nothing", async () => {
      await shell(`skep exec db psql -c 'create table old as select generate_series(1, 1000)'`);
      await followFirstLine("Moving a dump in");
      await expect(shell("head -c -100 old.dump | skep exec -T db db-load")).rejects.toThrow(
        "end of file",
      );
      expect(await ask("table orders")).toBe("honey");
      await follow("Moving a dump in", 1);
      expect(await ask("alter table old add note text; select count(*) from old")).toBe("1000");
      expect(await ask("select extname from pg_extension")).toContain("pageinspect");
    });

    test("a limit is raised and lowered on all members, and a value from edit-config stays", async () => {
      await shell("skep exec db patronictl edit-config --force --pg max_wal_senders=12");
      const { services } = parse(blocksOf("Settings", "yaml")[0]!) as {
        services: { db: { "x-postgres": { settings: object } } };
      };
      database.configure(services.db["x-postgres"].settings);
      await shell("skep deploy");
      expect(await onAllMembers("show max_connections")).toEqual(["200", "200", "200"]);
      database.configure({ max_connections: 50 });
      await shell("skep deploy");
      expect(await onAllMembers("show max_connections")).toEqual(["50", "50", "50"]);
      expect(await onAllMembers("show max_wal_senders")).toEqual(["12", "12", "12"]);
    });

    test("both passwords change while the application logs in, and the former one ends", async () => {
      const logInWith = async (password: string) => {
        const command = ["env", `PGPASSWORD=${password}`, "psql", "-Atc", "select current_user"];
        const { stderr, stdout } = await inApplication(database, ...command);
        return stdout + stderr;
      };
      const former = (await inApplication(database, "cat", "/run/secrets/db_password")).stdout;
      const project = parse(readFileSync(join(database.folder, "compose.yaml"), "utf8")) as {
        services: Record<string, object>;
      };
      project.services["web"] = { ...APPLICATION, command: ["bash", "-c", LOG_IN_FOREVER] };
      expectSuccess(await database.deploy([], project));

      await follow("Passwords");
      await database.whole();
      const log = await database.run(["service", "logs", "shop_web"]);
      expect(log.stdout).toContain("logged in");
      expect(log.stdout + log.stderr).not.toContain("authentication failed");
      expect(await logInWith(former)).toBe("app\n");
      expect(await logInWith("wrong")).toContain("authentication failed");
      await shell("skep exec db patronictl reload --force db | grep -c 'Reload request' | grep 3");

      await follow("Passwords", 1);
      expect(await logInWith(former)).toContain("password authentication failed");
      expect(await ask("select system_user")).toBe("scram-sha-256:app");
    });

    test("the recipe takes the place of a published file's service, whose client needs no change", async () => {
      await database.skep("stack", "rm", "shop");
      for (const host of HOSTS) {
        await importDatabaseImage(cluster.engineOn(host), "postgres");
        await cluster.engineOn(host).output(["tag", OFFICIAL_STAND_IN, "postgres:17"]);
      }
      writeFileSync(join(database.folder, "wiki.yaml"), PUBLISHED_FILE);
      const inClient = (sql: string, name = "wiki") =>
        shell(`skep exec -T wiki_app psql -qAtc "${sql}" ${name}`);
      await shell("skep deploy -c wiki.yaml");
      await eventuallyPasses(() => inClient("create database pages"));
      await inClient("create table pages as select 'home' as title", "pages");
      await inClient(
        "create extension pgcrypto; update pg_extension set extname = 'vector' where extname = 'pgcrypto'",
      );

      await shell("skep add postgres --service=sql -c wiki.yaml -c skep.yaml");
      writeFileSync(join(database.folder, "additions.yaml"), ADDITIONS);
      const deploy = "skep deploy -c wiki.yaml -c skep.yaml -c additions.yaml";
      const started = await inClient("select pg_postmaster_start_time()");
      await expect(shell(deploy)).rejects.toThrow("The database wiki uses vector");
      expect(await inClient("select pg_postmaster_start_time()")).toBe(started);
      await inClient("drop extension vector");
      const output = await shell(`${deploy} 2>&1`);
      expect(await inClient("select title, current_user from pages", "pages")).toBe("home|wiki");
      expect(await inClient("select count(*) from pg_stat_replication")).toBe("2");
      expect(await shell(`skep exec -T wiki_worker ${ASK_BY_URL}`)).toBe("wiki");
      expect(output + (await shell("skep service inspect wiki_worker wiki_sql"))).not.toMatch(
        /pass(@|%40)word/,
      );
      await expect(shell("skep deploy -c wiki.yaml")).rejects.toThrow("is a replicated PostgreSQL");
      expect(await shell(deploy)).toContain("remove service wiki_sql-former");
      expect(await database.skep("volume", "ls")).toContain("wiki_data");

      await provideRepository();
      await shell("skep backup run wiki_sql-member; skep backup verify wiki_sql-member");
      await inClient("drop database pages");
      await shell("skep backup restore --yes wiki_sql-member");
      expect(await inClient("table pages", "pages")).toBe("home");
    });
  });
});
