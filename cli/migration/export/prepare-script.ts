/**
 * A shell script that creates what stack files expect to exist: networks, configs and secrets that
 * belong to no stack, and the labels of nodes.
 */
import type { Config } from "../../../shared/docker-api/config.js";
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { Secret } from "../../../shared/docker-api/secret.js";
import { CONFIG_FOLDER } from "./stack-file.js";

const SECRET_FOLDER = "secrets";

const HEADER = `#!/bin/sh
# Creates what the stack files of this directory need. Run it in this directory, on a manager of a Docker
# Swarm, before \`docker stack deploy\`. It leaves alone what exists.
set -eu
`;

export interface RequiredObjects {
  readonly networks: readonly NetworkCreateRequest[];
  readonly configs: readonly Config[];
  readonly secrets: readonly Secret[];
  readonly nodes: readonly Node[];
}

/** Returns undefined if nothing needs to be prepared. */
export function prepareScript({
  networks,
  configs,
  secrets,
  nodes,
}: RequiredObjects): string | undefined {
  const sections = [
    networks.map((network) =>
      unlessPresent("network", network.Name ?? "", [...networkFlags(network), network.Name ?? ""]),
    ),
    configs.map(({ Spec: spec }) =>
      unlessPresent("config", spec.Name ?? "", [
        ...fileFlags(spec),
        spec.Name ?? "",
        `${CONFIG_FOLDER}/${spec.Name ?? ""}`,
      ]),
    ),
    secrets.map(({ Spec: spec }) =>
      unlessPresent("secret", spec.Name ?? "", [
        ...fileFlags(spec),
        spec.Name ?? "",
        `${SECRET_FOLDER}/${spec.Name ?? ""}`,
      ]),
    ),
    nodes
      .filter(({ Spec }) => Object.keys(Spec.Labels ?? {}).length > 0)
      .map(({ Description, Spec }) =>
        command([
          "node",
          "update",
          ...pairs("--label-add", Spec.Labels),
          Description.Hostname ?? "",
        ]),
      ),
  ];
  if (sections.every((lines) => lines.length === 0)) return undefined;
  const hint = `# Secrets cannot be read: first put the value of each into a file below ${SECRET_FOLDER}/.`;
  if (secrets.length > 0) sections[2]?.unshift(hint);
  const filled = sections.filter((lines) => lines.length > 0);
  return [HEADER, ...filled.map((lines) => `${lines.join("\n")}\n`)].join("\n");
}

function unlessPresent(
  kind: "network" | "config" | "secret",
  name: string,
  words: readonly string[],
): string {
  const inspected = command([kind, "inspect", name]);
  return `${inspected} > /dev/null 2>&1 || ${command([kind, "create", ...words])}`;
}

function networkFlags(network: NetworkCreateRequest): string[] {
  const { Driver: driver = "overlay", Internal, Attachable, EnableIPv6, IPAM: ipam = {} } = network;
  return [
    "--driver",
    driver,
    ...(Attachable === true ? ["--attachable"] : []),
    ...(Internal === true ? ["--internal"] : []),
    ...(EnableIPv6 === true ? ["--ipv6"] : []),
    ...(ipam.Config ?? []).flatMap(({ Subnet: subnet, IPRange: range, Gateway: gateway }) => [
      ...(subnet === undefined ? [] : ["--subnet", subnet]),
      ...(range === undefined ? [] : ["--ip-range", range]),
      ...(gateway === undefined ? [] : ["--gateway", gateway]),
    ]),
    ...(ipam.Driver === undefined ? [] : ["--ipam-driver", ipam.Driver]),
    ...pairs("--ipam-opt", ipam.Options),
    ...pairs("--opt", network.Options),
    ...pairs("--label", network.Labels),
  ];
}

function fileFlags({ Labels: labels, Templating: templating }: Secret["Spec"]): string[] {
  const { Name: driver } = templating ?? {};
  return [
    ...pairs("--label", labels),
    ...(driver === undefined ? [] : ["--template-driver", driver]),
  ];
}

function pairs(flag: string, values: Readonly<Record<string, string>> = {}): string[] {
  return Object.entries(values).flatMap(([key, value]) => [
    flag,
    value === "" ? key : `${key}=${value}`,
  ]);
}

function command(words: readonly string[]): string {
  return ["docker", ...words].map(quoted).join(" ");
}

/** Quotes a word that a shell would not read as it is written. */
function quoted(word: string): string {
  return /^[\w%+=:,./@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
