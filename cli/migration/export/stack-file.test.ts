// Writes the services that a Docker Swarm made of the stack cases as stack files again, and
// deploys these with the official docker CLI: it has to request the same services.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { differences } from "../../../shared/differences.js";
import type { Config } from "../../../shared/docker-api/config.js";
import type { JsonText } from "../../../shared/docker-api/json-text.js";
import type { Network } from "../../../shared/docker-api/network.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { findDockerCli } from "../../../test/setup/cli.mjs";
import { dockerCommand } from "../../../test/setup/docker-command.js";
import { FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { describeStackCases } from "../../../test/stacks/stack-cases.js";
import { parseResponse } from "../../daemon/client.js";
import { withNamedReferences } from "../named-references.js";
import { networkSettings } from "../network-settings.js";
import { lostSettings, ownSettings } from "./lost-settings.js";
import { type StackFile, stackFile } from "./stack-file.js";

interface Golden {
  readonly state?: {
    readonly services: Readonly<Record<string, { readonly Spec: ServiceSpec }>>;
    readonly networks: Readonly<Record<string, Network>>;
    readonly configs: Readonly<Record<string, Config>>;
  };
}

/** The names stand for the ids. */
const NAMES = { networks: new Map(), secrets: new Map(), configs: new Map() };

const cli = findDockerCli();

describeStackCases("the stack file that is written for", (cases) => {
  const deployed = cases.flatMap((one) => {
    const { state } = parseResponse(one.text("golden.json") as JsonText<Golden>);
    if (state === undefined) return [];
    const specs = Object.values(state.services).map(({ Spec }) => withNamedReferences(Spec, NAMES));
    const networks = Object.values(state.networks).map((network) =>
      networkSettings(network, { tasks: [], swarm: undefined }),
    );
    const file = stackFile(one.stack, specs, { networks, configs: Object.values(state.configs) });
    return [{ name: one.name, stack: one.stack, specs, file }];
  });

  test.each(deployed)("$name has all settings", ({ stack, specs, file }) => {
    expect([...lostSettings(stack, specs, file.text)]).toEqual([]);
  });

  test.for(deployed)("$name is deployed by docker", async ({ stack, specs, file }, context) => {
    if (cli.kind === "unavailable") return context.skip(cli.reason);
    const hasJobs = specs.some(({ Mode }) => Mode?.ReplicatedJob ?? Mode?.GlobalJob);
    context.skip(hasJobs && cli.version.startsWith("20."), "docker 20.10 has no jobs in stacks");
    const requested = await deployWithDocker(stack, file);
    for (const spec of specs) {
      const found = requested.find(({ Name: name }) => name === spec.Name) ?? {};
      const named = withNamedReferences(
        parseResponse(JSON.stringify(found) as JsonText<ServiceSpec>),
        NAMES,
      );
      expect(differences(ownSettings(stack, spec), ownSettings(stack, named))).toEqual([]);
    }
  });
});

/** @returns the requested services */
async function deployWithDocker(stack: string, file: StackFile): Promise<ServiceSpec[]> {
  const folder = mkdtempSync(join(tmpdir(), "skep-stack-"));
  await using daemon = await FakeDaemon.start({
    "GET /_ping": () => "OK",
    "GET /info": () => ({ Swarm: { ControlAvailable: true } }),
    "GET /services": () => [],
    "GET /networks": () => [],
    "GET /secrets": () => file.external.secrets.map((name) => ({ ID: name, Spec: { Name: name } })),
    "GET /configs": () =>
      [...file.external.configs, ...file.configs.map(({ Spec: { Name: name = "" } }) => name)].map(
        (name) => ({ ID: name, Spec: { Name: name } }),
      ),
    "POST /networks/create": () => ({ Id: "made" }),
    "POST /configs/create": () => ({ ID: "made" }),
    "POST /services/create": () => ({ ID: "made" }),
  });
  for (const name of file.external.networks) {
    daemon.handlers.set(`GET /networks/${name}`, () => ({ Name: name, Scope: "swarm" }));
  }
  try {
    const path = join(folder, "stack.yaml");
    writeFileSync(path, file.text.replaceAll("./configs/", `${folder}/`));
    for (const { Spec: spec } of file.configs) writeFileSync(join(folder, spec.Name ?? ""), "data");
    const args = ["stack", "deploy", "--resolve-image", "never", "-c", path, stack];
    await dockerCommand(daemon.socketPath)!.output(args);
  } finally {
    rmSync(folder, { recursive: true });
  }
  return daemon.changes
    .filter(({ path }) => path === "/services/create")
    .map(({ body }) => body as ServiceSpec);
}

test("Skep's own settings are in the file, and are listed unless Docker has their effect", () => {
  const Labels = {
    "skep.canary": "1",
    "skep.canary.share": "5",
    "skep.publish.address": "127.0.0.1:80",
    "skep.volumes.stay": "false",
  };
  const specs = [{ Name: "s_web", Labels, TaskTemplate: { ContainerSpec: { Image: "web" } } }];
  const { text } = stackFile("s", specs, { networks: [], configs: [] });
  expect(lostSettings("s", specs, text).get("s_web")).toEqual([
    "- canaries",
    "- skep.publish.address",
  ]);
});
