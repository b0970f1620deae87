/** The keeper with a simulated lego, on a manual clock, under random elections, faults and changes. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import * as x509 from "@peculiar/x509";
import { expect, test } from "vitest";

import { acmeState } from "../../manager/features/routes/certificates/name-state.js";
import { createRecord } from "../../manager/store/records/write-records.js";
import { newKeys, privateKeyPem } from "../../shared/certificate-request.js";
import { DAY_MS, MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { DNS_CHALLENGE_LABEL, isDnsChallenge } from "../../shared/model/dns-challenge.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { waitFor } from "../setup/wait-for.js";
import { pick } from "../sim/pick.js";
import { sampleStatus } from "../store/samples.js";
import { KeeperWorld } from "./keeper-world.js";
import { addLegoNode, type LegoContainer } from "./lego-node.js";

const ROUTES = ["a", "b", "c", "d", "e"].flatMap((one) => [
  `${one}.example.com:80`,
  `*.${one}.example.com:80`,
]);
const RUN_MS = 10 * SECOND_MS;
const KEYS = await newKeys();

async function createWorld(clock: ManualClock): Promise<KeeperWorld> {
  const world = await KeeperWorld.create(clock);
  await world.secret("dns", "TOKEN=right");
  await world.configure({
    acmeDns: "simulated",
    acmeDnsCredentials: "dns",
    acmeDnsDomains: "Example.com.",
  });
  const privateText = await privateKeyPem(KEYS.privateKey);
  await world.store.update((tx) => {
    const facts = { url: "account", suffix: "suffix", email: "" };
    const key = acmeState(tx.view).settings.acmeDirectory;
    createRecord(tx, { kind: "acme-account", key, facts, privateText });
  });
  return world;
}

async function resultOf(script: string, nowMs: number): Promise<string> {
  if (!script.includes("TOKEN='right'")) return "failed\nthe token hunter2 is refused";
  const [pem] = /-----BEGIN CERTIFICATE REQUEST[^']*/.exec(script)!;
  const { extensions, publicKey } = new x509.Pkcs10CertificateRequest(pem);
  const times = { notBefore: new Date(nowMs), notAfter: new Date(nowMs + 90 * DAY_MS) };
  const issued = await x509.X509CertificateGenerator.create({
    ...times,
    extensions,
    publicKey,
    signingKey: KEYS.privateKey,
  });
  return `issued\n${issued.toString("pem")}\n`;
}

test.each([1, 2, 3])(
  "every name gets one certificate, and nothing stays (seed %d)",
  async (seed) => {
    const [clock, random] = [new ManualClock(), seededRandom(seed)];
    await using world = await createWorld(clock);
    const violations: string[] = [];
    const txtNames = new Set<string>();
    const killed = new Set<string>();
    await addLegoNode(world, ({ frame, id }): LegoContainer => {
      const name = frame.Labels![DNS_CHALLENGE_LABEL]!.replace("*.", "");
      if (txtNames.has(name)) violations.push(`two orders use the record of ${name}`);
      if (txtNames.add(name).size > 4) violations.push("too many orders");
      let job: { readonly result: Promise<string>; readonly endMs: number } | undefined;
      const isRunning = (): boolean => job !== undefined && clock.nowMs() < job.endMs;
      return {
        async run({ input }) {
          if (input && job) violations.push(`lego was started twice for ${name}`);
          if (input)
            job = {
              result: resultOf((input as Buffer[]).join(""), clock.wallMs()),
              endMs: clock.nowMs() + RUN_MS,
            };
          if (random.below(5) === 0) throw new UnavailableError("the answer was lost");
          return isRunning() ? "running\n" : ((await job?.result) ?? "idle\n");
        },
        remove() {
          txtNames.delete(name);
          if (isRunning() && !killed.has(id)) violations.push(`the record of ${name} stays`);
        },
      };
    });
    const kill = (how: "service" | "task") =>
      world.store.update((tx) => {
        const service = tx.view
          .services()
          .find(({ frame, id }) => isDnsChallenge(frame) && !killed.has(id));
        const task = service && tx.view.tasksOfService(service.id)[0];
        if (!task) return;
        killed.add(service.id);
        if (how === "service") tx.apply({ kind: "remove-service", serviceId: service.id });
        else tx.apply({ kind: "observe-task", taskId: task.id, status: sampleStatus("failed") });
      });
    const events = [
      () => world.elect(),
      () => world.elect(() => void (random.below(3) === 0 && world.depose())),
      () => world.route(...ROUTES.filter(() => random.below(3) > 0)),
      () => world.secret("dns", pick(random, ["TOKEN=right", "TOKEN=hunter2"])),
      () => kill(pick(random, ["service", "task"] as const)),
    ];
    for (let step = 0; step < 60; step++) {
      await pick(random, events)();
      await clock.advance(random.below(RUN_MS / 2));
    }

    const kept = ROUTES.slice(2);
    await world.route(...kept);
    await world.secret("dns", "TOKEN=right");
    await world.elect();
    await waitFor(async () => {
      await clock.advance(RUN_MS);
      expect(kept.filter((route) => world.status(route).state !== "ready")).toEqual([]);
      expect(world.kinds()).not.toContain("dns-order");
    });
    expect([violations, world.store.committed.services().length]).toEqual([[], 1]);
    const issued = world.events
      .filter(({ action }) => action === "issued")
      .map(({ attributes }) => attributes["name"]);
    expect(issued).toEqual([...new Set(issued)]);
    expect(JSON.stringify([world.lines, world.events])).not.toContain("hunter2");
  },
);

test("lego that does not start is replaced with its settings, reported, and removed with its route", async () => {
  const clock = new ManualClock();
  await using world = await createWorld(clock);
  const hasImages = (...images: string[]) =>
    waitFor(async () => {
      await clock.advance(SECOND_MS);
      const view = world.store.committed;
      const services = view.services().filter(({ frame }) => isDnsChallenge(frame));
      expect(services.map(({ id }) => view.revision(id, 1)?.template.ContainerSpec?.Image)).toEqual(
        images,
      );
    });
  await world.configure({ acmeDnsImage: "first" });
  await world.route("example.com:80");
  await world.elect();
  await hasImages("first");
  await world.configure({ acmeDnsImage: "second" });
  await hasImages("second");
  expect(world.actions()).toEqual([]);
  await clock.advance(10 * MINUTE_MS);
  expect(world.status("example.com:80").problem).toContain("lego did not start");
  await hasImages("second");
  await world.depose();
  await world.route();
  await world.elect();
  await hasImages();
});
