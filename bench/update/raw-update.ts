/**
 * The raw limit of a rolling update: the same containers are replaced with the same parallelism, by
 * requests straight to the engines.
 */
import type { LabHost } from "../../deploy/lab/layout.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { EngineCalls } from "../engine-calls.js";
import { HostContainers } from "../host-containers.js";
import { inParallel } from "../in-parallel.js";
import { RawContainers } from "../raw-containers.js";
import { NEW_IMAGE, PARALLELISM, REPLICAS, serviceSpec, withImage } from "./updated-service.js";

/** Events arrive about when their requests are answered. */
const EVENTS_LIMIT_MS = 10_000;

/** @returns seconds from the first request to the engines' event of the last start */
export async function measureRawUpdate(hosts: readonly LabHost[], run: string): Promise<number> {
  const calls = hosts.map(({ dockerSocket }) => new EngineCalls(dockerSocket));
  const engines = calls.map((engine) => new RawContainers(engine));
  const slots = Array.from({ length: REPLICAS / hosts.length }, () => engines)
    .flat()
    .map((engine, index) => ({ engine, number: index + 1, ids: [] as string[] }));
  const replaceAll = (spec: ServiceSpec): Promise<void> =>
    inParallel(slots, PARALLELISM, async ({ engine, ids, number }) => {
      ids.push(await engine.run(spec, number, ids.at(-1)));
    });
  const containers = await HostContainers.watch(hosts, run);
  try {
    await replaceAll(serviceSpec(run));
    const beganAtMs = systemClock.wallMs();
    await replaceAll(withImage(serviceSpec(run), NEW_IMAGE));
    const starts = (): number[] =>
      containers.running.flatMap(({ image, startedAtMs }) =>
        image === NEW_IMAGE ? startedAtMs : [],
      );
    await containers.waitUntil(
      () => starts().length === REPLICAS,
      AbortSignal.timeout(EVENTS_LIMIT_MS),
    );
    const seconds = (Math.max(...starts()) - beganAtMs) / 1000;
    await Promise.all(slots.flatMap(({ engine, ids }) => ids.map((id) => engine.remove(id))));
    return seconds;
  } finally {
    containers.close();
    for (const engine of calls) engine.close();
  }
}
