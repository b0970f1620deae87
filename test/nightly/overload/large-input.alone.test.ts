/** Very large input is refused or handled quickly, by programs with a heap of 256 MB. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test, vi } from "vitest";

import type { Service } from "../../../shared/docker-api/service-spec.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { temporaryFolder } from "../../test-host.js";

/** The default election timeout: a leader that is silent for longer may be deposed. */
const STALL_MAX_MS = 500;
const TEMPLATE = {
  TaskTemplate: { ContainerSpec: { Image: "a" } },
  Mode: { Replicated: { Replicas: 0 } },
};

let skepd: SkepdProcess;

beforeAll(async () => {
  vi.stubEnv("NODE_OPTIONS", "--max-old-space-size=256");
  skepd = await SkepdProcess.init({ engine: "process" });
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await skepd[Symbol.asyncDispose]();
});

/** @returns the longest time in which the daemon answered no other request */
async function stallDuring(work: () => Promise<void>): Promise<number> {
  const done = new AbortController();
  const working = work().finally(() => done.abort());
  let longestMs = 0;
  while (!done.signal.aborted) {
    const startMs = performance.now();
    await skepd.call({ path: "/_ping" });
    longestMs = Math.max(longestMs, performance.now() - startMs);
  }
  await working;
  return longestMs;
}

test.each([
  [250_000, 400],
  [49_000, 413],
  [30_000, 201],
])("%i labels", async (length, status) => {
  const Labels = Object.fromEntries(Array.from({ length }, (_, i) => [`l${i}`, ""]));
  const body = { ...TEMPLATE, Labels };
  const stallMs = await stallDuring(async () => {
    expect((await skepd.call({ path: "/services/create", body })).status).toBe(status);
  });
  expect(stallMs).toBeLessThan(STALL_MAX_MS);
});

test("3,000 ports without a number get all numbers that there are, and keep them", async () => {
  const Ports = Array.from({ length: 3_000 }, (_, i) => ({ TargetPort: i + 1 }));
  const inspect = (): Promise<Service> => skepd.request("/services/ports");
  const stallMs = await stallDuring(async () => {
    await skepd.request("/services/create", {
      ...TEMPLATE,
      Name: "ports",
      EndpointSpec: { Ports },
    });
    await eventuallyPasses(async () =>
      expect((await inspect()).Endpoint.Ports).toHaveLength(2_768),
    );
    const { Endpoint, Spec, Version } = await inspect();
    const fewer = { ...Spec, EndpointSpec: { Ports: Ports.slice(0, 2_000) } };
    await skepd.request(`/services/ports/update?version=${Version.Index}`, fewer);
    await eventuallyPasses(async () => {
      expect((await inspect()).Endpoint.Ports).toEqual(Endpoint.Ports?.slice(0, 2_000));
    });
  });
  expect(stallMs).toBeLessThan(STALL_MAX_MS);
});

test("200 KB of YAML with 10,000 aliases get one line of error", { timeout: 10_000 }, async () => {
  const file = join(await temporaryFolder(), "compose.yaml");
  const aliases = Array.from({ length: 10_000 }, () => "*a").join();
  writeFileSync(
    file,
    `x-a: &a ${"x".repeat(200_000)}\nservices: { a: { image: a, command: [${aliases}] } }`,
  );
  const { code, stderr } = await skepd.skep.run(["stack", "deploy", "-c", file, "big"]);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^.*more than 16 MiB of text.*\n$/)]);
});
