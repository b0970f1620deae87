// The PostgreSQL recipe returns to three members without a command. host1 is the manager, and has none.
// The first test creates the database.
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterEach, beforeAll, describe, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { APPLICATION, askAsApplication, inApplication } from "../../postgres/application.js";
import { type Member, RunningDatabase } from "../../postgres/running-database.js";
import { describeWithLab } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const on = (role: string) => ({ deploy: { placement: { constraints: [`node.role == ${role}`] } } });
const services = {
  web: { ...APPLICATION, ...on("manager") },
  db: on("worker"),
  "db-etcd": on("worker"),
};

/** This file precedes `db-fence` in the PATH, and holds the promotion until it is removed. */
const SLOW_FENCE = "/usr/lib/postgresql/17/bin/db-fence";
const INSTALL_SLOW_FENCE = `cat > ${SLOW_FENCE} << 'END'
#!/bin/sh
touch /tmp/elected
while [ -e ${SLOW_FENCE} ]; do sleep 0.1; done
exec /usr/local/bin/db-fence
END
chmod +x ${SLOW_FENCE}`;
/** In this time, a claim of the role would reach every host. */
const CLAIM_MS = 3_000;

describeWithLab("the database", () => {
  const cluster = useOwnLab({ hosts: 5, managers: 1 });
  let database: RunningDatabase;
  let rows = 0;
  const ask = (sql: string) => askAsApplication(database, sql);
  const write = () =>
    ask(`insert into numbers values (${++rows}) on conflict (n) do update set n = excluded.n`);

  async function switchOff({ host }: Member): Promise<void> {
    await cluster.lab.off(host);
    await eventuallyPasses(async () => {
      expect(await database.skep("node", "inspect", "--format={{.Status.State}}", host)).toBe(
        "down",
      );
    });
  }

  async function standby(): Promise<Member> {
    const primary = await database.primary();
    return (await database.members()).find(({ name }) => name !== primary.name)!;
  }

  beforeAll(async () => {
    await cluster.skepOn("host1").output(["node", "update", "--availability=pause", "host5"]);
    database = await RunningDatabase.prepare(cluster.lab, {
      compose: { services },
      isPrebuilt: true,
    });
  }, SET_UP_TIMEOUT_MS);

  afterEach(async () => {
    await write();
    await database.whole();
    const count = ["psql", "-Atc", "select count(*) from numbers", "app"];
    await eventuallyPasses(async () => {
      for (const { task } of await database.members())
        expect(await database.skep("exec", task.ID, "--", ...count)).toBe(String(rows));
    });
  });

  describe("has all rows on three members", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("after a power failure has interrupted initdb", async () => {
      const { lab } = cluster;
      expect(await database.deploy(["--detach"])).toMatchObject({ code: 0 });
      const fileOn = (host: string, name: string) =>
        join(lab.host(host).dockerData, "volumes/pg_db-member/_data/postgres", name);
      const names = lab.hosts.map(({ name }) => name);
      const host = await eventually(
        "initdb runs",
        () => Promise.resolve(names.find((name) => existsSync(fileOn(name, "PG_VERSION")))),
        SET_UP_TIMEOUT_MS,
      );
      await lab.off(host);
      const wasStarted = existsSync(fileOn(host, "postmaster.opts"));
      await lab.on(host);
      await database.whole();
      await ask("create table if not exists numbers (n int primary key)");
      expect(wasStarted).toBe(false);
    });

    test("after db-1's host is replaced", async () => {
      const first = (await database.members())[0]!;
      await switchOff(first);
      await write();
      await database.skep("node", "update", "--availability=active", "host5");
      await database.skep("node", "rm", "--force", first.host);
    });

    test("after a primary that was cut off has diverged", async () => {
      const { host, task } = await database.primary();
      const { ContainerID } = task.Status.ContainerStatus!;
      const psql = cluster.engineOn(host).start(["exec", "-i", ContainerID!, "psql", "app"]);
      psql.send("set synchronous_commit = local;\n");
      await psql.waitForOutput(/SET/);
      await cluster.lab.cut(host);
      psql.send("insert into numbers values (-1);\n");
      psql.endInput();
      await psql.waitForOutput(/INSERT/);
      await write();
      await cluster.lab.mend(host);
    });

    test("after a standby has missed more WAL than is kept", async () => {
      const absent = await standby();
      await switchOff(absent);
      await database.sql("alter system set max_slot_wal_keep_size = '16MB'");
      await database.sql("select pg_reload_conf()");
      await database.sql("checkpoint; select pg_switch_wal();".repeat(12));
      const slot = `select wal_status from pg_replication_slots where slot_name = '${absent.name.replace("-", "_")}'`;
      expect(await database.sql(slot)).toBe("lost");
      await database.sql("alter system reset max_slot_wal_keep_size");
      await cluster.lab.on(absent.host);
      await eventuallyPasses(async () => {
        expect(await database.sql(slot)).toBe("reserved");
      }, SET_UP_TIMEOUT_MS);
    });

    test("after a power failure has left half a clone", async () => {
      const member = await standby();
      const inspect = ["volume", "inspect", "--format={{.Mountpoint}}", "pg_db-member"];
      const volume = await cluster.engineOn(member.host).output(inspect);
      const mark = join(volume, "incomplete");
      expect(existsSync(mark)).toBe(false);
      await switchOff(member);
      writeFileSync(mark, "");
      rmSync(join(volume, "postgres/global"), { recursive: true });
      await cluster.lab.on(member.host);
    });

    test("after a slow promotion, during which no client reaches the elected member", async () => {
      const { host, name, task } = await standby();
      const exec = ["exec", "--user=root", task.Status.ContainerStatus!.ContainerID!, "sh", "-c"];
      const asRoot = (script: string) => cluster.engineOn(host).output([...exec, script]);
      await asRoot(INSTALL_SLOW_FENCE);
      const switchover = ["patronictl", "switchover", "--force", `--candidate=${name}`];
      const switching = database.run(["exec", task.ID, "--", ...switchover]);
      await eventuallyPasses(() => asRoot("test -e /tmp/elected"));
      await sleep(CLAIM_MS);
      const client = await inApplication(database, "psql", "-Atc", "select pg_is_in_recovery()");
      await asRoot(`rm ${SLOW_FENCE}`);
      await switching;
      expect(client.stdout + client.stderr).toContain("Connection refused");
      expect((await database.primary()).name).toBe(name);
    });

    test("after Skep has given up a primary that still runs", async () => {
      const primary = await database.primary();
      await database.skep("swarm", "update", "--session-limit=10s");
      await cluster.lab.stop(primary.host, "skepd");
      await eventuallyPasses(async () => {
        expect((await database.primary()).name).not.toBe(primary.name);
      });
      await write();
      await cluster.lab.start(primary.host, "skepd");
    });

    test("after all hosts have lost power, and the primary's returns last", async () => {
      const { host: last } = await database.primary();
      const { lab } = cluster;
      const hosts = lab.hosts.map(({ name }) => name).filter((name) => lab.isOn(name));
      await Promise.all(hosts.map((host) => lab.off(host)));
      await Promise.all(hosts.filter((host) => host !== last).map((host) => lab.on(host)));
      await write();
      await lab.on(last);
    });
  });
});
