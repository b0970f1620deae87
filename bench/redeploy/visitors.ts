/** Measures from when the routers answer with a new version. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { commandInNetworkOf } from "../../deploy/lab/host-command.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { assert } from "../../shared/errors/assert.js";
import type { Project } from "./project.js";

/** The visitors share the cores with the deployment, so they ask only as often as the figure needs. */
const RATE = "20/s";
/** The visit ends before the command does, which monitors the new tasks for 5 s. */
const REQUESTS = 80;

/**
 * @param from the only host that has no router
 * @returns the time on the wall clock from which every router has answered only with the project's last edit
 */
export async function visitRouters(
  lab: Laboratory,
  from: string,
  project: Project,
): Promise<number> {
  const pid = lab.daemonsOf(from).pidOf("dockerd");
  assert(pid !== undefined, `the engine of ${from} runs`);
  const routers = lab.hosts.filter(({ name }) => name !== from);
  return Math.max(
    ...(await Promise.all(routers.map(({ address }) => visit(pid, address, project)))),
  );
}

async function visit(pid: number, address: string, { answer, name }: Project): Promise<number> {
  const site = `${name}.test`;
  const [program, ...args] = commandInNetworkOf(pid, [
    "curl",
    "--silent",
    "--insecure",
    "--no-buffer",
    "--noproxy",
    site,
    "--rate",
    RATE,
    "--resolve",
    `${site}:443:${address}`,
    `https://${site}/?[1-${REQUESTS}]`,
  ]);
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  let sinceMs: number | undefined;
  for await (const line of createInterface(child.stdout))
    sinceMs = line === answer ? (sinceMs ?? Date.now()) : undefined;
  assert(sinceMs !== undefined, `the router at ${address} answers with the new version`);
  return sinceMs;
}
