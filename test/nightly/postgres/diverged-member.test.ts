// A former primary of the recipe returns although pg_rewind has missed its last writes. The members run on one engine.
import { beforeAll, expect, test } from "vitest";

import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import { importDatabaseImage } from "../../databases/images.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { DATABASE_IMAGE, RECIPE_FOLDER } from "../../postgres/images.js";
import { MembersOnEngine } from "../../postgres/members-on-engine.js";
import { commandLine } from "../../setup/command-line.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const FORMER_DATA = `docker-entrypoint.sh postgres &> /tmp/log &
  until pg_isready --quiet --host=127.0.0.1; do kill -0 $!; sleep 0.2; done`;

/**
 * The primary writes rows that no standby gets, and crashes. It then starts as a standby, and is stopped during its
 * crash recovery. So its control file does not say where its WAL ends. Patroni notices that only in some runs.
 */
const DIVERGE = `
  psql --quiet --command='create table numbers (n int)' --command=checkpoint --command='insert into numbers values (1)'
  pkill -STOP --full '^/usr/bin/python3 .*db-(patroni|passwords)'
  pkill -STOP --full '^postgres: db: walsender'
  psql --quiet --command='set synchronous_commit = local; insert into numbers select generate_series(2, 1000000)'
  pkill -KILL postgres
  while pgrep --runstates=R,S,D,T postgres; do sleep 0.1; done
  rm "$PGDATA/postmaster.pid" /var/run/postgresql/.s.PGSQL.5432.lock
  touch "$PGDATA/standby.signal"
  postgres --listen-addresses= 2>&1 | { grep --max-count=1 'redo starts'; pkill -INT --oldest postgres; cat; }
  pg_controldata`;

describeWithEngine("a former primary that was stopped during its crash recovery", (socket) => {
  const engine = commandLine(["docker", "--host", `unix://${socket}`], {
    ...process.env,
    DOCKER_BUILDKIT: "0",
  });

  beforeAll(async () => {
    await buildOnDebian([{ dockerSocket: socket }], RECIPE_FOLDER, DATABASE_IMAGE);
    await importDatabaseImage(engine, "postgres");
  }, SET_UP_TIMEOUT_MS);

  test("discards what only it had, and streams again", { timeout: SET_UP_TIMEOUT_MS }, async () => {
    await using members = new MembersOnEngine(engine, { POSTGRES_PASSWORD: "secret" });
    const untilReady = (...names: string[]) =>
      eventuallyPasses(async () => {
        for (const name of names) await members.exec(name, "db-ready >&2");
      }, patienceMs(60_000));
    await members.onVolume(FORMER_DATA);
    await members.start();
    await untilReady("db-1", "db-2", "db-3");

    expect(await members.exec("db-1", DIVERGE)).toMatch(
      /state: +shut down in recovery\n[^]*Minimum recovery ending location: +0\/0\n/,
    );
    await engine.output(["kill", "db-1"]);
    let address = "";
    await eventuallyPasses(async () => {
      const ownAddress =
        "if psql -Atc 'select pg_is_in_recovery()' | grep -q f; then hostname -i; fi";
      address = (await members.exec("db-2", ownAddress)) + (await members.exec("db-3", ownAddress));
      expect(address).not.toBe("");
    }, patienceMs(60_000));
    await untilReady("db-2", "db-3");

    await engine.output(["start", "db-1"]);
    // The engine has no alias for a primary.
    await engine.output([
      "exec",
      "--user=0",
      "db-1",
      "sh",
      "-c",
      `echo ${address} sql >> /etc/hosts`,
    ]);
    await untilReady("db-1").catch(async (cause: unknown) => {
      throw new Error(await members.logOf("db-1"), { cause });
    });
    expect(await members.exec("db-1", "psql -Atc 'select n from numbers'")).toBe("1");
  });
});
