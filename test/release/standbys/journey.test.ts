// The life of an application whose volumes get a standby, on three managers, while a visitor on each host
// stores notes. Each test goes on from the one before.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { beforeAll, expect, test } from "vitest";

import { scratchFolder } from "../../../deploy/lab/record.js";
import { MIB } from "../../../shared/core/bytes.js";
import { COPY_LEASE } from "../../../shared/model/standby/replication.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { VOLUMES } from "../../standbys/lab/notes-project.js";
import {
  LOSS_LIMIT_MS,
  OUTAGE_LIMIT_MS,
  type Roles,
  useNotesSite,
} from "../../standbys/lab/notes-site.js";

const WITH_STANDBY = { hasBackups: true, standby: "true" };
/** Far more than all other traffic of a step, so it shows whether a transfer was a full one. */
const VIDEO_BYTES = 32 * MIB;

/** Everything that a host has for standbys. */
const TRACES = `docker volume ls --quiet; docker ps --all --format '{{.Names}}'; ls /run/skep_pools
  find "$0" -name pool.btrfs -o -name renewer.log; nft list tables | grep fence || :`;

function third({ primary, standby }: Roles): Host {
  return HOSTS.find((host) => host !== primary && host !== standby)!;
}

describeWithLab("an application with standbys", () => {
  describeIf("on three managers", condaObstacle(RESTIC), () => {
    const cluster = useOwnLab({ hosts: 3, managers: 3, data: "ext4", dataSize: 4 });
    const site = useNotesSite(cluster);
    const { visitors } = site;
    let roles: Roles;
    /** The host whose power was cut, and the notes that only its disk has. */
    let cut: { readonly host: Host; readonly notes: readonly string[] };

    const tracesOn = (host: Host) =>
      cluster.run(host, ["sh", "-c", TRACES, cluster.lab.host(host).skepData]);

    beforeAll(async () => {
      await Promise.all(HOSTS.map((host) => importResticImage(cluster.engineOn(host))));
      const repository = join(scratchFolder(cluster.dir), "repository");
      mkdirSync(repository);
      writeFileSync(`${repository}.password`, "correct horse");
      await site.skep("backup setup", repository, `--password-file=${repository}.password`);
    });

    test("is deployed without the line, and is advised to add it", async () => {
      await site.open("host1", { hasBackups: true });
      await site.shell("web", `head -c ${VIDEO_BYTES} /dev/urandom >/files/video`);
      expect(await site.skep("volume ls")).not.toContain("STANDBY");
      expect((await site.attempt(["drill", "host1"])).stdout).toContain("`x-standby: true`");
    });

    test("gets a standby with one line, and loses no write in the conversion", async () => {
      const plan = await site.deploy(WITH_STANDBY, "--plan");
      expect(plan).toContain("keep a standby of notes_files, notes_rows on another host");
      expect(plan).toContain("stops notes_db, notes_web once");
      await site.withoutLoss(() => site.deploy(WITH_STANDBY));
      const listed = await site.skep("volume ls");
      roles = await site.protected({ primary: "host1" });
      const row = `+host1 .* converted for a standby .* ${roles.standby}: current, \\S+ old`;
      for (const name of VOLUMES) expect(listed).toMatch(RegExp(`^${name} ${row}`, "m"));
      expect(await site.skep("drill host1")).toContain(
        `starts on ${roles.standby} from its standby`,
      );
    });

    test("has its networks in the engine of the standby, which has had no task", async () => {
      const networksOn = async (host: Host) => {
        const listed = await cluster.engineOn(host).output(["network", "ls", "--format={{.Name}}"]);
        return listed.split("\n").filter((name) => name.startsWith("skep-"));
      };
      const ofTasks = await networksOn(roles.primary);
      expect(ofTasks, "the stack's network and the ingress network").toHaveLength(2);
      await eventuallyPasses(async () => expect(await networksOn(roles.standby)).toEqual(ofTasks));
      expect(await networksOn(third(roles))).toEqual([]);
    });

    test("moves to its standby, and back in a drain, with only the last changes", async () => {
      const { primary, standby } = roles;
      const receivedBytes = await site.receivedBytes(primary);
      await site.withoutLoss(() => site.skep("volume move notes_rows"));
      await site.protected({ primary: standby, standby: primary });

      await site.withoutLoss(() => site.skep(`node drain --wait ${standby}`));
      await site.skep(`node update --availability active ${standby}`);
      await site.protected(roles);
      expect((await site.receivedBytes(primary)) - receivedBytes).toBeLessThan(VIDEO_BYTES / 2);
    });

    test("is backed up without a stop, and gets deleted rows back", async () => {
      const backedUpMs = Date.now();
      await site.withoutStop(roles.primary, () => site.skep("backup run", ...VOLUMES));
      await site.shell("db", ": >/rows/table");
      await site.skep("backup restore --yes notes_rows");
      await site.served();
      const losses = await site.takeLosses();
      expect(losses, "the notes since the backup").not.toEqual([]);
      expect(losses.filter(({ endedAtMs }) => endedAtMs < backedUpMs)).toEqual([]);
      await site.protected(roles);
    });

    test("is served by its standby after a power cut, and gets a new standby", async () => {
      const { primary, standby } = roles;
      const spare = third(roles);
      cluster.manager = spare;
      const receivedBytes = await site.receivedBytes(spare);
      const cutMs = Date.now();
      await cluster.lab.cutPower([primary]);
      await site.served();
      expect(visitors.outageSince(cutMs)).toBeLessThan(OUTAGE_LIMIT_MS);
      const losses = await site.takeLosses();
      const lastMs = visitors.acknowledged.findLast(
        ({ storedOn }) => storedOn === primary,
      )!.endedAtMs;
      expect(losses.filter(({ endedAtMs }) => endedAtMs < lastMs - LOSS_LIMIT_MS)).toEqual([]);
      expect(losses.filter(({ storedOn }) => storedOn !== primary)).toEqual([]);
      cut = { host: primary, notes: losses.map(({ note }) => note) };

      roles = await site.protected({ primary: standby, standby: spare });
      expect((await site.receivedBytes(spare)) - receivedBytes).toBeGreaterThan(VIDEO_BYTES);
    });

    test("goes on while the host returns, skepd restarts and the standby is lost", async () => {
      const { primary, standby } = roles;
      await site.boot(cut.host);
      cluster.manager = cut.host;
      await site.withoutStop(primary, async () => {
        await cluster.lab.stop(primary, "skepd");
        await cluster.lab.start(primary, "skepd");
        await cluster.converged();
        await site.protected(roles);
        await cluster.lab.cutPower([standby]);
        roles = await site.protected({ primary, standby: cut.host });
      });
      // The former primary has caught up from the snapshot that it had before the power cut.
      expect(await site.receivedBytes(cut.host)).toBeLessThan(VIDEO_BYTES / 2);
      await site.boot(standby);
    });

    test("has a problem that names the host's last writes, and its remedies work", async () => {
      const { Cause, Remedy } = await site.problem("standby.unsent");
      expect(Cause).toContain(`Host ${cut.host} has returned after a standby took over`);
      for (const name of VOLUMES) await site.follow(Remedy, `volume backup ${name}.`);
      const archived = await site.archived("kept-notes_files.tar");
      expect(archived).toContain("volume/video");
      expect(cut.notes.filter((note) => !archived.includes(note))).toEqual([]);

      await site.follow(Remedy, "volume rm");
      await site.withoutProblems();
    });

    test.each([
      ["runs", "SIGCONT"],
      ["hangs", "SIGSTOP"],
    ])("never has two writers when its host is cut off, and its skepd %s", async (_, signal) => {
      const { primary, standby } = roles;
      const spare = third(roles);
      cluster.manager = spare;
      const containers = await site.containers(primary);
      const skepd = cluster.lab.daemonsOf(primary).pidOf("skepd")!;
      process.kill(skepd, signal);
      await cluster.lab.cut(primary);
      const cutMs = Date.now();
      await site.served([standby, spare]);
      expect(await site.containers(primary)).toBe(containers);

      // Hosts that reach the former primary again must not find a writer there either.
      await cluster.lab.mend(primary);
      await sleep(COPY_LEASE.durationMs);
      await site.protected({ primary: standby, standby: spare });
      process.kill(skepd, "SIGCONT");
      await site.served();

      const since = visitors.acknowledged.filter(({ sentAtMs }) => sentAtMs > cutMs);
      const former = since.filter(({ storedOn }) => storedOn === primary);
      const takenOverMs = since.find(({ storedOn }) => storedOn === standby)!.endedAtMs;
      expect(former, "the visitor on the host itself, until the lease ended").not.toEqual([]);
      expect(former.filter(({ endedAtMs }) => endedAtMs >= takenOverMs)).toEqual([]);
      const losses = await site.takeLosses();
      expect(losses.filter(({ storedOn }) => storedOn !== primary)).toEqual([]);
      roles = await site.protected({ primary: standby });
    });

    test("gets its data back from a release that has destroyed it", async () => {
      const file = site.write({ ...WITH_STANDBY, isBroken: true });
      await site.withoutLoss(async () => {
        const { code, stderr } = await site.attempt(["deploy", "--resolve-image=never", file]);
        expect(stderr).toContain("notes_files, notes_rows has returned to the snapshot before");
        expect(code).toBe(1);
      });
      roles = await site.protected({ primary: roles.primary });
    });

    test("takes its volumes along when a constraint sends it elsewhere", async () => {
      const release = { ...WITH_STANDBY, constraint: `node.hostname!=${roles.primary}` };
      await site.withoutLoss(async () => {
        const output = await site.deploy(release);
        expect(output).toContain(`move volume notes_rows from ${roles.primary} to`);
        expect(output).toContain("Volume notes_files has a standby on");
        expect(output).not.toContain("cannot do without");
      });
      const moved = await site.protected();
      expect(third(moved)).toBe(roles.primary);
      roles = moved;
    });

    test("is removed with its volumes, and leaves nothing on any host", async () => {
      expect(await tracesOn(roles.primary)).toMatch(/skep-pool-.*pool\.btrfs.*skep_fence/s);
      visitors.stop();
      await site.skep("stack rm notes");
      await cluster.converged();
      const kept = (await site.copies()).filter(({ Role }) => Role === "kept");
      await site.skep("volume rm", ...kept.map(({ Name }) => Name), ...VOLUMES);
      expect(await site.copies()).toEqual([]);
      await eventuallyPasses(async () => {
        expect(await Promise.all(HOSTS.map(tracesOn))).toEqual(["", "", ""]);
      }, patienceMs(90_000));
    });
  });
});
