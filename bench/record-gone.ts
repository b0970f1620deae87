/** A figure of `bench routes`: how long a DNS record names a lost host, with the shipped job for RFC 2136. */
import type { Laboratory } from "../deploy/lab/laboratory.js";
import { JOB_STACK, prepareJob, RECORD_NAME, startKnotOn } from "../test/routes/rfc2136-job.js";
import { type Figure, median, type Progress } from "./report.js";
import { waitUntil } from "./wait-until.js";

interface RoutedSite {
  readonly lab: Laboratory;
  readonly folder: string;
  readonly progress: Progress;
  skep(...words: string[]): Promise<string>;
}

const LIMIT_MS = 120_000;
const POLL_MS = 100;

/** @param hosts managers with routers @param outside the host for Knot */
export async function recordGone(
  site: RoutedSite,
  hosts: readonly string[],
  outside: string,
): Promise<Figure> {
  const { lab } = site;
  await using knot = await startKnotOn(lab, outside);
  const pointsTo = (some: readonly string[]): Promise<void> => {
    const addresses = some.map((host) => lab.host(host).address).join();
    return waitUntil(
      async () => (await knot.lookUp(RECORD_NAME, "A")).join() === addresses,
      LIMIT_MS,
      POLL_MS,
    );
  };
  await site.skep(...(await prepareJob(lab, hosts, knot, site.folder)));
  await pointsTo(hosts);
  const seconds: number[] = [];
  for (const fault of ["off", "cut"]) {
    // A leader stays until it is lost, so each round includes one.
    for (const host of hosts) {
      const peers = hosts.filter((one) => one !== host);
      await waitUntil(
        async () => / applied /.test(await site.skep("router", "ls")),
        LIMIT_MS,
        POLL_MS,
      );
      const beganMs = performance.now();
      if (fault === "off") await lab.off(host);
      else for (const peer of peers) await lab.cut(host, peer);
      await pointsTo(peers);
      const tookS = (performance.now() - beganMs) / 1_000;
      seconds.push(tookS);
      site.progress(`${host} ${fault}: its record is gone after ${tookS.toFixed(1)} s`);
      if (fault === "off") await lab.on(host);
      else for (const peer of peers) await lab.mend(host, peer);
      await pointsTo(hosts);
    }
  }
  await site.skep("service", "rm", `${JOB_STACK}_update`);
  const note = `the worst of each host off, and cut from its peers; the median is ${median(seconds).toFixed(1)} s`;
  return { name: "record_gone_s", value: Math.max(...seconds), unit: "s", target: 5, note };
}
