import { describe, expect, test } from "vitest";

import type { ContainerSpec } from "../../shared/docker-api/container-spec.js";
import type { ClusterId, NodeId, ServiceId, TaskId } from "../../shared/model/ids.js";
import {
  fillEnvironment,
  type PlaceholderValues,
} from "../../shared/template/core/placeholders.js";
import { sampleConfig, sampleSecret } from "../../test/store/samples.js";
import type { TaskRun } from "./engine.js";
import { taskFiles, taskValues } from "./task-files.js";

const VALUES: PlaceholderValues = {
  Service: { ID: "s1", Name: "web", Labels: {} },
  Node: { ID: "n1", Hostname: "host-a", Platform: { OS: "linux", Architecture: "x86_64" } },
  Task: { ID: "t1", Name: "web.3.t1", Slot: "3" },
};
const BINARY = Buffer.from([0xff, 0, 0x7b, 0x7b]);

function base64(data: string | Buffer): string {
  return Buffer.from(data).toString("base64");
}

/**
 * A task with the secrets `password` (hunter2) and `binary`, the config `plain`, and what is to be
 * tested as `tested`.
 */
function runWith(kind: "secret" | "config", data: string, more: ContainerSpec = {}): TaskRun {
  const tested = { data: base64(data), spec: { Name: "tested", Templating: { Name: "golang" } } };
  const secrets = [
    sampleSecret("password"),
    sampleSecret("binary", { data: base64(BINARY) }),
    ...(kind === "secret" ? [sampleSecret("tested", tested)] : []),
  ];
  const configs = [
    sampleConfig("plain", { data: base64("{{.Task.Slot}}") }),
    ...(kind === "config" ? [sampleConfig("tested", tested)] : []),
  ];
  const ContainerSpec: ContainerSpec = {
    Env: ["A=1", "A=2", "SLOT={{.Task.Slot}}", "BARE"],
    Secrets: secrets.map(({ id, spec: { Name = "" } }) => {
      return { SecretID: id, SecretName: Name, File: { Name, UID: "0", GID: "0", Mode: 0o444 } };
    }),
    Configs: configs.map(({ id, spec: { Name = "" } }) => {
      return { ConfigID: id, ConfigName: Name, File: { Name: `/etc/${Name}` } };
    }),
    ...more,
  };
  const serviceId = "s1" as ServiceId;
  const service = { serviceId, revision: 1, serviceName: "web", serviceLabels: {} };
  return {
    ...{ taskId: "t1" as TaskId, serviceId, slot: 3, hostPorts: [] },
    template: { ...service, template: { ContainerSpec } },
    dependencies: { secrets, configs },
  };
}

function expanded(kind: "secret" | "config", text: string): string {
  const tested = taskFiles(runWith(kind, text), VALUES).find(({ label }) => /tested/.test(label));
  return Buffer.from(tested?.data ?? []).toString();
}

describe("a secret in a variable", () => {
  const identity = { clusterId: "c1" as ClusterId, nodeId: "n1" as NodeId, hostname: "host-a" };
  const filled = (value: string, data: string): string =>
    fillEnvironment(`A=${value}`, taskValues(runWith("secret", data), identity, {}));

  test.each([
    ['{{secret "tested"}}', " two\nlines \r\n\n", " two\nlines "],
    ['db://u:{{secret "tested" | urlquery}}@db', "p@s/s\n", "db://u:p%40s%2Fs@db"],
    ['{{secret "tested"}}', '{{secret "password"}}-{{.Task.Slot}}', "hunter2-3"],
  ])("%s with %j", (value, data, result) => {
    expect(filled(value, data)).toBe(`A=${result}`);
  });

  test.each([
    ['{{secret "password"}}{{secret "binary"}}', 'secret "binary" is not text in UTF-8'],
    ['{{secret "tested"}}', 'secret "tested" contains a NUL byte'],
    ['{{secret (secret "password")}}', "the reason may contain a secret and is not shown"],
    ['{{eq (secret "password") 1}}', "the reason may contain a secret and is not shown"],
  ])("%s is refused without its value", (value, reason) => {
    expect(() => filled(value, "a\0b")).toThrow(
      `failed to expand template in the variable A: ${reason}`,
    );
  });

  test("reaches a config that reads the variable", () => {
    const run = runWith("config", '{{env "URL"}}', { Env: ['URL=u:{{secret "password"}}@db'] });
    expect(Buffer.from(taskFiles(run, VALUES).at(-1)?.data ?? []).toString()).toBe("u:hunter2@db");
  });
});

describe("a template in a config", () => {
  test.each([
    ["no template", "no template"],
    ["{{.Service.Name}}.{{.Task.Slot}}@{{.Node.Hostname}}", "web.3@host-a"],
    ['pass={{secret "password"}}', "pass=hunter2"],
    ['{{config "/etc/plain"}}', "{{.Task.Slot}}"],
    ['{{config "/etc/tested"}}', '{{config "/etc/tested"}}'],
    ['{{env "A"}} {{env "SLOT"}} {{env "BARE"}}{{env "unset"}}', "1 3 "],
    ["\u{feff}ä€{{.Task.Slot}}", "\u{feff}ä€3"],
  ])("%s becomes %s", (text, result) => {
    expect(expanded("config", text)).toBe(result);
    if (!text.includes("/etc/tested")) expect(expanded("secret", text)).toBe(result);
  });

  test.each([
    ['{{secret "unknown"}}', "secret target unknown not found"],
    ['{{secret "binary"}}', 'secret "binary" is not text in UTF-8'],
    ["{{.Task.Colour}}", 'no field "Colour" (there are: ID, Name, Slot)'],
    ['{{index (secret "password") 1}}', "the reason may contain a secret and is not shown"],
    [
      '{{$a := printf "%1000000d" 1}}'.concat("{{$a}}".repeat(20)),
      "the result is larger than 16777216 characters",
    ],
  ])("%s is refused with its name and the reason", (text, reason) => {
    expect(() => expanded("config", text)).toThrow(
      `failed to expand the template of config "tested": ${reason}`,
    );
  });

  test("that is nested too deeply is refused", () => {
    expect(() => expanded("config", "{{if 1}}".repeat(50_000))).toThrow("nested too deeply");
  });

  test("is quoted only in part by an error", () => {
    const text = `{{"${"x".repeat(900_000)}" | ?}}`;
    const message = /^failed to expand the template of config "tested": .{100,300}$/;
    expect(() => expanded("config", text)).toThrow(message);
  });
});

test("an error in a secret's template does not show the secret", () => {
  expect(() => expanded("secret", "{{hunter2}}")).toThrow(
    /^failed to expand the template of secret "tested": the reason may contain a secret/,
  );
});

describe("a file", () => {
  const reference = { SecretID: sampleSecret("password").id, SecretName: "password" };
  const fileOf = (File: NonNullable<ContainerSpec["Secrets"]>[number]["File"]) =>
    taskFiles(runWith("config", "", { Secrets: [{ ...reference, ...(File && { File }) }] }), VALUES)
      .filter(({ kind }) => kind === "secret")
      .map(({ target, uid, gid, mode }) => ({ target, uid, gid, mode }));

  test("has the owner and the permissions of its reference", () => {
    expect(fileOf({ Name: "x", UID: "33", GID: "7", Mode: 0o4440 })).toEqual([
      { target: "x", uid: 33, gid: 7, mode: 0o440 },
    ]);
    expect(fileOf({ Name: "x" })).toEqual([{ target: "x", uid: 0, gid: 0, mode: 0 }]);
  });

  test("needs numbers for its owner", () => {
    expect(() => fileOf({ Name: "x", UID: "www" })).toThrow(
      'secret "password": uid "www" is not a number',
    );
  });

  test("keeps every byte", () => {
    const [, binary] = taskFiles(runWith("config", ""), VALUES);
    expect(Buffer.from(binary?.data ?? [])).toEqual(BINARY);
  });

  test("is required for each reference, except for configs that the engine reads", () => {
    const { dependencies: _received, ...run } = runWith("config", "");
    expect(() => taskFiles(run, VALUES)).toThrow(
      'secret "password" has not been received from the managers',
    );
    const Configs = [{ ConfigID: "x", ConfigName: "x", Runtime: {} }];
    expect(taskFiles(runWith("config", "", { Secrets: [], Configs }), VALUES)).toEqual([]);
  });
});
