/** Deploys, changes and removes the stack of a case, and notes the result of each step. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { eventually } from "../e2e/eventually.js";
import { callApi } from "../setup/api-client.js";
import { findDockerCli } from "../setup/cli.mjs";
import { commandLine } from "../setup/command-line.js";
import { CASE_ENVIRONMENT, type Deployment, type StackCase } from "./stack-cases.js";
import {
  API_VERSION,
  callCluster,
  type ClusterObject,
  objectsOf,
  stackState,
  withoutEmpty,
} from "./stack-objects.js";

export interface Target {
  /** Of a cluster that `prepareCluster` has accepted. */
  readonly socket: string;
  /** `docker` or `skep`. */
  readonly program: readonly string[];
}

interface Output {
  readonly status: number | null;
  readonly out: string;
  readonly err: string;
}

/** By step, as in `golden.json`. */
export type CaseResult = { readonly config: Output } & Record<string, unknown>;

type StackCommand = (args: readonly string[], env?: Deployment["env"]) => Promise<Output>;

export function dockerPath(): string {
  const cli = findDockerCli();
  if (cli.kind === "unavailable") throw new Error(cli.reason);
  return cli.path;
}

/** Drains all nodes, so that no image of a stack file is ever pulled or run. */
export async function prepareCluster(socket: string): Promise<void> {
  const existing = namesOf(await objectsOf(socket));
  if (existing.length > 0) throw new Error(`the cluster is in use: ${existing.join(", ")}`);
  const docker = commandLine([dockerPath(), "--host", `unix://${socket}`], process.env);
  for (const id of (await docker.output(["node", "ls", "--quiet"])).split("\n"))
    await docker.output(["node", "update", "--availability", "drain", id]);
}

export async function deployCase(target: Target, stackCase: StackCase): Promise<CaseResult> {
  const { socket } = target;
  const { stack, description } = stackCase;
  const run = stackCommand(target, stackCase);
  const config = await run(["config", ...fileFlags(description)], description.env);
  if (description.only === "config") return { config };
  try {
    await createExternal(socket, stackCase);
    const external = namesOf(await objectsOf(socket));
    const deploy = await deployStack(run, stack, description);
    const deployed =
      deploy.status === 0
        ? await inspectAndChange(socket, run, stackCase)
        : { left: namesOf(await objectsOf(socket, stack)) };
    const rm = sortedLines(await run(["rm", stack]));
    await eventually("the objects of the stack are removed", async () =>
      (await objectsOf(socket, stack)).length === 0 ? true : undefined,
    );
    const remaining = namesOf(await objectsOf(socket));
    const lost = external.filter((name) => !remaining.includes(name));
    return { config, deploy, ...deployed, rm, lost };
  } finally {
    await removeAll(socket);
  }
}

export function expectedResult({ folder }: StackCase): CaseResult {
  const read = (file: string): string => readFileSync(join(folder, file), "utf8");
  const golden = JSON.parse(read("golden.json")) as CaseResult;
  const config = { ...golden.config, out: read("config.out"), err: read("config.err") };
  return { ...golden, config };
}

export function saveResult({ folder }: StackCase, { config, ...steps }: CaseResult): void {
  writeFileSync(join(folder, "config.out"), config.out);
  writeFileSync(join(folder, "config.err"), config.err);
  const golden = { config: { status: config.status }, ...steps };
  writeFileSync(join(folder, "golden.json"), `${JSON.stringify(golden, undefined, 1)}\n`);
}

/** @param messages `skep` has messages of its own, so only its exit statuses are compared */
export function comparable(result: CaseResult, messages: "compared" | "ignored"): unknown {
  const config = { ...sortedLines(result.config), out: result.config.out.split("\n") };
  const steps = Object.entries<unknown>({ ...result, config }).map(([step, value]) => {
    if (step === "changed") return [step, withSortedMounts(value)];
    const { status } = value as Partial<Output>;
    return [step, messages === "ignored" && status !== undefined ? { status } : value];
  });
  return withoutEmpty(Object.fromEntries(steps));
}

/** A second file sorts the mounts. For Skep that is no change, so a service keeps the order that it has. */
function withSortedMounts(state: unknown): unknown {
  return JSON.parse(JSON.stringify(state), (key, value: unknown) =>
    key === "Mounts"
      ? (value as { Target: string }[]).toSorted((a, b) => (a.Target < b.Target ? -1 : 1))
      : value,
  );
}

async function inspectAndChange(socket: string, run: StackCommand, stackCase: StackCase) {
  const { stack, description, folder } = stackCase;
  const { state, specs } = await stackState(socket, stackCase);
  const [serviceHeader, ...serviceRows] = cells(await run(["services", stack]));
  const [stackHeader, ...stackRows] = cells(await run(["ls"]));
  // The id and the number of running tasks are left out.
  const services = serviceRows.map(([, name, mode, , ...rest]) => [
    name,
    mode,
    ...rest.map((text) => text.replaceAll(/:3\d{4}->/g, ":any->")),
  ]);
  const shown: Record<string, unknown> = { state, services, ls: stackRows };
  if (description.columns === true) {
    const ps = await eventually("a task", async () => cells(await run(["ps", stack]))[0]);
    shown["columns"] = { ls: stackHeader, services: serviceHeader, ps };
  }
  const added = existsSync(join(folder, "change.yml")) ? ["change.yml"] : [];
  if (description.change === undefined && added.length === 0) return shown;
  const second = { ...description, files: [...description.files, ...added], ...description.change };
  const change = await deployStack(run, stack, second);
  return { ...shown, change, changed: (await stackState(socket, stackCase, specs)).state };
}

function stackCommand({ socket, program }: Target, { folder }: StackCase): StackCommand {
  const host = `unix://${socket}`;
  const client = { DOCKER_HOST: host, SKEP_HOST: host, DOCKER_API_VERSION: API_VERSION };
  const portable = (text: string): string =>
    text
      .replaceAll(folder, "{dir}")
      .replaceAll(/\(id: [a-z0-9]+\)/g, "(id: ID)")
      .replaceAll(/^time="[^"]*" level=\w+ msg=(".*")$/gm, (_, message: string) =>
        String(JSON.parse(message)),
      );
  return async (args, env) => {
    const variables = {
      ...CASE_ENVIRONMENT,
      PATH: process.env["PATH"],
      XDG_STATE_HOME: process.env["XDG_STATE_HOME"],
      ...client,
      ...env,
    };
    const command = commandLine(["env", "--chdir", folder, ...program, "stack"], variables);
    const { code, stdout, stderr } = await command.run(args);
    return { status: code, out: portable(stdout), err: portable(stderr) };
  };
}

async function deployStack(run: StackCommand, stack: string, deployment: Deployment) {
  const flags = ["--detach=true", "--resolve-image", "never", ...fileFlags(deployment)];
  if (deployment.prune === true) flags.push("--prune");
  const { err, ...output } = sortedLines(await run(["deploy", ...flags, stack], deployment.env));
  // Docker Swarm has no warnings about volumes, and reads no labels of swarm-cronjob.
  const own = /can corrupt a database|swarm\.cronjob\.registry-auth is ignored/;
  return { ...output, err: err.filter((line) => !own.test(line)) };
}

async function createExternal(socket: string, { description }: StackCase): Promise<void> {
  for (const [kind, names] of Object.entries(description.before ?? {})) {
    for (const Name of names) {
      const network = { Name, Driver: "overlay", Attachable: true };
      const body = kind === "networks" ? network : { Name, Data: btoa(Name) };
      await callCluster(socket, { path: `/${kind}/create`, body });
    }
  }
}

/** A network is in use until the tasks of a removed service are gone. */
async function removeAll(socket: string): Promise<void> {
  await eventually("the cluster is empty", async () => {
    const objects = await objectsOf(socket);
    for (const { kind, id } of objects)
      await callApi(socket, { method: "DELETE", path: `/${kind}/${id}` });
    return objects.length === 0 ? true : undefined;
  });
}

function fileFlags({ files }: Deployment): string[] {
  return files.flatMap((file) => ["-c", file]);
}

function namesOf(objects: readonly ClusterObject[]): string[] {
  return objects.map(({ kind, name }) => `${kind.slice(0, -1)} ${name}`).sort();
}

/** The docker CLI handles the objects of a stack in no order. */
function sortedLines({ status, out, err }: Output) {
  return { status, out: linesOf(out).sort(), err: linesOf(err).sort() };
}

function cells({ out }: Output): string[][] {
  return linesOf(out).map((line) => line.trim().split(/ {2,}/));
}

function linesOf(text: string): string[] {
  return text.split("\n").filter((line) => line.trim() !== "");
}
