/** A project whose services mount directories of their hosts, in a new simulated swarm for each test. */
import { afterEach, beforeEach, expect } from "vitest";

import { findProblems } from "../../manager/monitoring/problems/core/find-problems.js";
import type { Finding } from "../../manager/monitoring/problems/core/finding.js";
import { ruleInput } from "../../manager/monitoring/problems/rule-input.js";
import { FEATURES } from "../../node/features.js";
import { nodeHostname } from "../../shared/model/node.js";
import { isPlaced, type Task } from "../../shared/model/task.js";
import { ReleasedProject } from "./released-project.js";
import type { SkepRun } from "./run-skep.js";

export let project: ReleasedProject;

export function startProjectForEachTest(): void {
  beforeEach(async () => {
    project = await ReleasedProject.start();
  });
  afterEach(() => project[Symbol.asyncDispose]());
}

export const DATA = 'volumes: ["/srv/app:/data"]';

/** @param services the keys of each service, besides its image */
export function file(services: Record<string, string>, version = 1): string {
  const lines = Object.entries(services).map(
    ([name, keys]) => `  ${name}: { image: "${name}:${version}", ${keys} }\n`,
  );
  return `services:\n${lines.join("")}`;
}

export function settle(): Promise<void> {
  return project.swarm.clock.advance(20_000);
}

/** @returns the warnings */
export async function deploy(compose: string, flags = "-d"): Promise<string> {
  const { stderr } = await project.deployed(compose, flags);
  await settle();
  return stderr;
}

export async function skep(line: string): Promise<SkepRun> {
  const { composeFile, files } = project.folder;
  const result = await project.swarm.skep(line, { files, env: { COMPOSE_FILE: composeFile } });
  await settle();
  return result;
}

/** @returns all output, with single spaces */
export async function run(line: string): Promise<string> {
  const { status, stderr, stdout } = await skep(line);
  expect(status, stderr).toBe(0);
  return (stdout + stderr).replaceAll(/\s+/g, " ");
}

export async function report(host: string, state: "down" | "ready"): Promise<void> {
  await project.swarm.report(host, {}, state);
  await settle();
}

export function placedTasks(name: string): Task[] {
  const { state } = project;
  return state
    .tasksOfService(state.serviceByName(`myshop_${name}`)!.id)
    .filter((task) => task.desired === "running" && isPlaced(task))
    .sort((a, b) => a.slot - b.slot);
}

export function hosts(name = "web"): string[] {
  return placedTasks(name).map(({ nodeId }) => nodeHostname(project.state.node(nodeId!)!));
}

/** Deploys on n1, and then makes n1 the last host that a free task would choose. */
export async function deployOnN1(compose: string): Promise<string> {
  await run("node update --availability pause n2");
  await run("node update --availability pause manager1");
  const warnings = await deploy(compose);
  await run("node update --availability active n2");
  await run("node update --availability active manager1");
  await run(
    "service create -d --no-resolve-image --replicas 5 --constraint node.hostname==n1 load",
  );
  return warnings;
}

export function findings(): Finding[] {
  const nowMs = project.swarm.clock.wallMs();
  return findProblems(
    ruleInput(project.state, { managerStatus: () => undefined }, nowMs),
    FEATURES,
  );
}
