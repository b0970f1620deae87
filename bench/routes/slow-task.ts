/**
 * Figures of `bench routes`: the 95th percentile with one of three tasks ten times slower, at
 * several loads.
 *
 * That task takes 200 ms instead of 20 ms. 1, 4, 16 and 64 clients send one request after the other
 * for 30 s, which includes the time until the router avoids the task.
 */
import { createApp } from "../../test/routes/routed-app.js";
import type { Figure, Progress } from "../report.js";

interface RoutedSite {
  readonly progress: Progress;
  skep(...words: string[]): Promise<string>;
  run(host: string, program: string, ...words: string[]): Promise<string>;
}

const NAME = "uneven.test";
const CLIENT_COUNTS = [1, 4, 16, 64];
/** It includes the time in which the router finds the slow task. */
const ROUND_S = 30;

/** A request takes 20 ms. For the path `/SLOT`, the task in that slot takes ten times as long. */
const PROGRAM = `
http.createServer((request, response) => {
  setTimeout(() => response.end(), request.url === "/" + process.env.SLOT ? 200 : 20);
}).listen(3000);
process.on("SIGTERM", () => process.exit());`;

/** Each client sends its next request when it has the answer. Unlike wrk, it corrects no latency. */
const CLIENTS = `
const [host, path, clients, seconds] = process.argv.slice(1);
const options = { host, path, headers: { host: "${NAME}" }, agent: new http.Agent({ keepAlive: true }) };
const endMs = performance.now() + seconds * 1000;
const durations = [];
async function client() {
  while (performance.now() < endMs) {
    const beganMs = performance.now();
    const [response] = await events.once(http.get(options), "response");
    if (response.statusCode !== 200) throw new Error("status " + response.statusCode);
    await events.once(response.resume(), "end");
    durations.push(performance.now() - beganMs);
  }
}
Promise.all(Array.from({ length: Number(clients) }, client)).then(() => {
  durations.sort((a, b) => a - b);
  const p95Ms = durations[Math.floor(durations.length * 0.95)];
  const slow = durations.filter((ms) => ms >= 200).length;
  console.log(JSON.stringify({ p95Ms, slowShare: slow / durations.length }));
});`;

interface Round {
  readonly p95Ms: number;
  readonly slowShare: number;
}

/** @param router the address of a host with a router @param from the host of the clients */
export async function slowTask(site: RoutedSite, router: string, from: string): Promise<Figure[]> {
  const flags = ["--network=app", "--replicas=3", "--env=SLOT={{.Task.Slot}}"];
  await site.skep(...createApp("uneven", [...flags, `--route=${NAME}:3000,tls=off`], PROGRAM));
  const round = async (path: string, clients: number): Promise<Round> => {
    const words = [router, path, String(clients), String(ROUND_S)];
    return JSON.parse(await site.run(from, process.execPath, "-e", CLIENTS, ...words)) as Round;
  };
  const figures: Figure[] = [];
  for (const [index, clients] of CLIENT_COUNTS.entries()) {
    const healthy = await round("/", clients);
    // Each round has another slow task, so the router cannot know it from the round before.
    const uneven = await round(`/${(index % 3) + 1}`, clients);
    const note = `${(uneven.slowShare * 100).toFixed(1)} % of the requests were slow`;
    site.progress(`${clients} clients: p95 ${healthy.p95Ms} ms, then ${uneven.p95Ms} ms; ${note}`);
    figures.push({
      name: `slow_task_p95_${clients}_clients`,
      value: uneven.p95Ms,
      unit: "ms",
      peers: [{ name: "three healthy tasks", value: healthy.p95Ms, target: 2 }],
      note,
    });
  }
  await site.skep("service", "rm", "uneven");
  return figures;
}
