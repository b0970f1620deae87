/**
 * Every field of the API's specs is applied, refused, or ignored for a reason that the manual gives.
 * A new field fails here until it is one of these, and until it is decided whether operators may set it.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { KindGuard, type TSchema, Type } from "@sinclair/typebox";
import { describe, expect, test } from "vitest";

import { checkService } from "../manager/api/services/core/checks/check-service.js";
import { checkSwarmSpec } from "../manager/api/swarm/core/check-swarm.js";
import { hostAccessOf } from "../manager/dispatcher/node-access/host-access.js";
import { FEATURES } from "../node/features.js";
import { choicesOf } from "../shared/docker-api/canonical-form.js";
import { ConfigSpec } from "../shared/docker-api/config.js";
import { NetworkCreateRequest } from "../shared/docker-api/network.js";
import { NodeSpec } from "../shared/docker-api/node-spec.js";
import { SecretSpec } from "../shared/docker-api/secret.js";
import { ServiceSpec } from "../shared/docker-api/service-spec.js";
import { SwarmInitRequest, SwarmJoinRequest, SwarmSpec } from "../shared/docker-api/swarm-spec.js";
import { TaskSpec } from "../shared/docker-api/task-spec.js";
import { composeKeyOf } from "../shared/settings/core/compose-keys.js";
import { GO_STRUCTS } from "../shared/template/core/go-types.js";
import type { PlaceholderValues } from "../shared/template/core/placeholders.js";
import { containerConfig } from "../worker/engine/docker/container-config.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

interface Field {
  /** Without indexes of lists. */
  readonly path: string;
  /** The whole spec with only this field set. */
  readonly sample: unknown;
}

function fieldsOf(schema: TSchema, path: string): Field[] {
  if (KindGuard.IsArray(schema))
    return fieldsOf(schema.items, path).map((field) => ({ ...field, sample: [field.sample] }));
  const properties = KindGuard.IsObject(schema) ? Object.entries(schema.properties) : [];
  if (properties.length === 0) return [{ path, sample: sampleOf(schema) }];
  return properties.flatMap(([name, property]) =>
    fieldsOf(property, `${path}.${name}`).map((field) => ({
      ...field,
      sample: { [name]: field.sample },
    })),
  );
}

function sampleOf(schema: TSchema): unknown {
  if (KindGuard.IsObject(schema)) return {};
  if (KindGuard.IsRecord(schema)) return { key: "value" };
  if (KindGuard.IsBoolean(schema)) return true;
  return KindGuard.IsString(schema) ? "some word" : (choicesOf(schema)[1] ?? 1e9);
}

const SPECS = {
  Service: ServiceSpec,
  Network: NetworkCreateRequest,
  Node: NodeSpec,
  Secret: SecretSpec,
  Config: ConfigSpec,
  Swarm: SwarmSpec,
  Init: Type.Omit(SwarmInitRequest, ["Spec"]),
  Join: SwarmJoinRequest,
};
const FIELDS = Object.entries(SPECS).flatMap(([name, schema]) => fieldsOf(schema, name));

/** By the beginning of their paths: the code that acts on the fields that no container shows. */
const READERS: Readonly<Record<string, RegExp>> = {
  "Service.TaskTemplate.ContainerSpec.Configs": /^worker\/engine\/task-files|check-container/,
  "Service.TaskTemplate.ContainerSpec.Secrets": /^worker\/engine\/task-files/,
  "Service.TaskTemplate.ContainerSpec.Privileges.Seccomp.Profile": /container-config/,
  "Service.TaskTemplate.Resources.Reservations": /model\/(generic-)?resources/,
  "Service.TaskTemplate.RestartPolicy": /^manager\/orchestration\/orchestrator/,
  "Service.TaskTemplate.Placement": /^manager\/scheduling\/core|platform/,
  "Service.TaskTemplate.ForceUpdate": /stack-plan/,
  "Service.TaskTemplate.Networks": /^manager\/networks\/state|model\/network/,
  "Service.Networks": /^manager\/networks\/state|model\/network/,
  "Service.Name": /model\/service/,
  "Service.Labels": /^manager\/networks\/state/,
  "Service.Mode": /^manager\/orchestration\/orchestrator|model\/service/,
  "Service.UpdateConfig": /updater/,
  "Service.RollbackConfig": /updater/,
  "Service.EndpointSpec": /^manager\/allocation/,
  "Network.IPAM.Config.AuxiliaryAddresses": /allocated-resources/,
  Network: /networks\/core\/(network-changes|show-network)/,
  Node: /^manager\/orchestration\/orchestrator|model\/(node|constraint)/,
  Secret: /file-changes|file-routes/,
  Config: /file-changes|file-routes/,
  Init: /initial-cluster-state|node-lifecycle|resolve-addresses|check-swarm/,
  Join: /join-cluster|node-lifecycle|resolve-addresses/,
  "Swarm.Name": /check-swarm/,
  "Swarm.Labels": /defaults/,
  "Swarm.Orchestration": /^manager\/orchestration/,
  "Swarm.Raft": /cluster-settings/,
  "Swarm.Dispatcher": /^manager\/dispatcher|liveness-limits/,
  "Swarm.CAConfig": /^manager\/certificates\/ca/,
  "Swarm.EncryptionConfig": /update-swarm/,
};

/** `secrets/file-routes.test.ts` has the refusal of secret drivers. */
const REFUSED =
  /^Service\.TaskTemplate\.(PluginSpec|NetworkAttachmentSpec|Runtime)|^Swarm\.TaskDefaults|^Secret\.Driver/;

/** As the table of ignored settings in the manual names them. */
const IGNORED = [
  "Networks.DriverOpts",
  "Ports.Name",
  "NamedResourceSpec.Value",
  "Reservations.Pids",
  "ConfigFrom.Network",
  "IPAM.Driver",
  "IPAM.Options",
  "Templating.Options",
  "ExternalCAs.Options",
  "ExternalCAs.Protocol",
];

const VALUES: PlaceholderValues = {
  Service: { ID: "s", Name: "web", Labels: {} },
  Node: { ID: "n", Hostname: "host", Platform: { Architecture: "", OS: "" } },
  Task: { ID: "t", Name: "web.1.t", Slot: "1" },
};

function changesContainer({ sample }: Field): boolean {
  const [plain, changed] = [{}, (sample as ServiceSpec).TaskTemplate ?? {}].map((spec) =>
    JSON.stringify(containerConfig({ spec, hostPorts: [], labels: {}, values: VALUES })),
  );
  return plain !== changed;
}

const isIgnored = ({ path }: Field): boolean => IGNORED.some((end) => path.endsWith(`.${end}`));

describe("each field", () => {
  test("that is neither refused nor ignored reaches the container, or has code that reads it", () => {
    const sources = ["manager", "node", "shared", "worker"]
      .flatMap((folder) =>
        readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" }).map(
          (name) => `${folder}/${name}`,
        ),
      )
      .filter((path) => /(?<!\.test)\.ts$/.test(path));
    const isRead = ({ path }: Field): boolean => {
      const [, files] =
        Object.entries(READERS).find(([start]) => `${path}.`.startsWith(`${start}.`)) ?? [];
      const name = new RegExp(`\\b${path.split(".").at(-1)!}\\b`);
      return sources.some((file) => files?.test(file) === true && name.test(read(file)));
    };
    const open = FIELDS.filter((field) => !REFUSED.test(field.path) && !isIgnored(field));
    const unused = open.filter((field) => !changesContainer(field) && !isRead(field));
    expect(unused.map(({ path }) => path)).toEqual([]);
    expect(changesContainer({ path: "", sample: { TaskTemplate: { ForceUpdate: 1 } } })).toBe(
      false,
    );
  });

  test.each(FIELDS.filter(({ path }) => REFUSED.test(path) && !path.startsWith("Secret")))(
    "$path is refused",
    ({ path, sample }) => {
      const TaskTemplate = {
        ContainerSpec: { Image: "a" },
        ...(sample as ServiceSpec).TaskTemplate,
      };
      const check = path.startsWith("Swarm")
        ? () => checkSwarmSpec(sample as SwarmSpec)
        : () => checkService({ Name: "web", TaskTemplate }, FEATURES);
      expect(check).toThrow(/Runtime|not available/);
    },
  );

  test("of a service is known to the templates of `skep inspect`", () => {
    const known = new Set([...GO_STRUCTS.values()].flat().map(({ jsonName }) => jsonName));
    const names = FIELDS.filter(({ path }) => path.startsWith("Service.") && !REFUSED.test(path));
    expect(
      names.flatMap(({ path }) => path.split(".").slice(1)).filter((name) => !known.has(name)),
    ).toEqual([]);
  });

  test.each(IGNORED)("%s, which is ignored, has its reason in the manual", (end) => {
    expect(FIELDS.some(({ path }) => path.endsWith(`.${end}`))).toBe(true);
    expect(read("docs/reference/swarm-differences.md")).toContain(`\`${end}\``);
  });
});

describe("an operator", () => {
  test("may set the fields of this list", async () => {
    const inVolume = (sample: TaskSpec): TaskSpec => {
      const Mounts = sample.ContainerSpec?.Mounts?.map((mount) => ({
        Type: "volume" as const,
        ...mount,
      }));
      return Mounts === undefined ? sample : { ContainerSpec: { Mounts } };
    };
    const allowed = fieldsOf(TaskSpec, "TaskTemplate")
      .filter(({ path }) => !REFUSED.test(`Service.${path}`))
      .filter(({ sample }) => hostAccessOf(inVolume(sample as TaskSpec)) === undefined);
    const list = allowed.map(({ path }) => `${path}\n`).join("");
    await expect(list).toMatchFileSnapshot("samples/operator-fields.txt");
  });

  test.each([
    [
      { ContainerSpec: { Privileged: true } },
      "the setting ContainerSpec.Privileged, which Skep does not know",
    ],
    [
      { ContainerSpec: { Mounts: [{ Type: "volume", VolumeOptions: { Device: "/" } }] } },
      "VolumeOptions.Device",
    ],
    [{ LogDriver: { Name: "some/plugin" } }, "log through the plugin some/plugin"],
    [
      { LogDriver: { Options: { "syslog-address": "unix:///run/docker.sock" } } },
      "names a file of the host",
    ],
  ])("may not set %j", (template, reason) => {
    expect(hostAccessOf(template as TaskSpec)).toContain(reason);
  });

  test("may send the zero values of a later client", () => {
    expect(
      hostAccessOf({ ContainerSpec: { Devices: [], Privileged: false } } as TaskSpec),
    ).toBeUndefined();
  });
});

test("every field of a service has its key of a Compose file, with its unit", () => {
  // Skep sets these fields, or refuses them.
  const withoutKey =
    /\.(ForceUpdate|Platforms|Runtime|PluginSpec|NetworkAttachmentSpec|SecretID|ConfigID)\b/;
  const amount = /(Bytes|CPUs|Delay|Interval|Monitor|Period|Timeout|Window)$/;
  for (const { path } of fieldsOf(ServiceSpec, "")) {
    const found = composeKeyOf(path.slice(1));
    expect(found === undefined, path).toBe(withoutKey.test(path));
    if (amount.test(path)) expect(found?.unit, path).toBeDefined();
  }
});
