import { expect, test } from "vitest";

import { load } from "../../../test/compose-files.js";
import { stackSpec } from "./stack-spec.js";

const SERVICES = `
services:
  db: { image: a, volumes: [data:/d] }
  web: { image: a, volumes: [files:/f] }
  cron: { image: a, volumes: ["files:/f:ro"] }
`;

function read(compose: string, override?: string) {
  const files = { "compose.yaml": compose, ...(override && { "compose.override.yaml": override }) };
  const project = load({ files });
  const sources = { variables: new Map<string, string>(), readFile: () => new Uint8Array() };
  const { services, warnings } = stackSpec("s", project, sources);
  const labels = services.flatMap(({ name, spec }) =>
    Object.entries(spec.Labels ?? {})
      .filter(([key]) => key.startsWith("skep.standby."))
      .map(([key, value]) => `${name} ${key.replace("skep.standby.", "")}=${value}`),
  );
  return { labels: labels.sort(), warnings: [...project.warnings, ...warnings] };
}

test("x-standby of a volume becomes labels of all services that mount it", () => {
  expect(read(`${SERVICES}volumes: { data: , files: { x-standby: true } }`)).toEqual({
    labels: ["cron s_files.enabled=true", "web s_files.enabled=true"],
    warnings: [],
  });
});

test("the key at the top takes variables", () => {
  const labelsWith = (value: string): string[] =>
    read(`x-standby: ${value}${SERVICES}volumes: { data: , files: }`).labels;
  expect(labelsWith("${STANDBY:-true}")).toContain("db s_data.enabled=true");
  expect(labelsWith('{ max_age: "${AGE:-5m}" }')).toContain("db s_data.max_age=5m");
});

test("the key at the top applies to all volumes, which can change its age or opt out", () => {
  const top = `x-standby: { max_age: 5m }${SERVICES}`;
  expect(read(`${top}volumes: { data: { x-standby: { max_age: 2m } }, files: }`).labels).toEqual([
    "cron s_files.enabled=true",
    "cron s_files.max_age=5m",
    "db s_data.enabled=true",
    "db s_data.max_age=2m",
    "web s_files.enabled=true",
    "web s_files.max_age=5m",
  ]);
  expect(read(`${top}volumes: { data: { name: d }, files: { x-standby: no } }`)).toEqual({
    labels: [
      "cron s_files.enabled=false",
      "db d.enabled=true",
      "db d.max_age=5m",
      "web s_files.enabled=false",
    ],
    warnings: [],
  });
});

test.each([
  ["", "x-standby: true", ["enabled=true"]],
  ["x-standby: true", "x-standby: false", []],
  ["x-standby: false", "x-standby: { max_age: 5m }", ["enabled=true", "max_age=5m"]],
  ["x-standby: { max_age: 5m }", "x-standby: true", ["enabled=true", "max_age=5m"]],
  ["x-standby: true", "volumes: { data: { x-standby: false } }", ["enabled=false"]],
  ["x-standby: false", "volumes: { data: { x-standby: true } }", ["enabled=true"]],
])("%j with the override %j gives %j", (base, override, settings) => {
  const compose = `${base}\nservices: { db: { image: a, volumes: [data:/d] } }\nvolumes: { data: }`;
  expect(read(compose, override).labels).toEqual(settings.map((text) => `db s_data.${text}`));
});

const NFS = "driver_opts: { type: nfs, device: ':/a', o: addr=nas }";
const REPLICATED = "deploy: { labels: [skep.volumes.replicated=true] }";

/** The keys of the service, those of its volume, the cause, and whether the key at the top warns of it. */
const IMPOSSIBLE: [string, string, string, boolean][] = [
  ["", NFS, "it is shared storage", false],
  ["", "driver_opts: { type: tmpfs, device: tmpfs }", "it is not a named volume that", false],
  [REPLICATED, "", "the tasks of s_db replicate their data", false],
  ["", "driver_opts: { type: xfs, device: /dev/sdb }", "it has driver options", true],
  ["deploy: { mode: global }", "", "s_db is a global service", true],
  ["deploy: { labels: [skep.volumes.stay=false] }", "", "skep.volumes.stay=false", true],
  ["", 'name: "d-{{.Node.ID}}"', "its name depends on the host", true],
  ["networks: [host]", "", "of service s_db: it uses the host's network", true],
];

test.each(IMPOSSIBLE)("{ %s } with a volume { %s }: %s", (service, volume, cause, warns) => {
  const file = (keys: string): string =>
    `services: { db: { image: a, volumes: [data:/d], ${service} } }\nvolumes: { data: { ${keys} } }\nnetworks: { host: { external: true } }`;
  const asking = file([volume, "x-standby: true"].filter(Boolean).join());
  expect(() => read(asking)).toThrow(
    new RegExp(
      `compose.yaml:2: volumes.data.x-standby: .* cannot have a standby, because .*${cause}`,
    ),
  );
  expect(read(`${file(volume)}\nx-standby: true`)).toEqual({
    labels: [],
    warnings: warns ? [expect.stringContaining(cause)] : [],
  });
});

test("a volume that opts out takes the standby from the volumes that are used with it", () => {
  const file = (first: string): string => `
services:
  one: { image: a, volumes: [a:/a, b:/b] }
  other: { image: a, volumes: [b:/b, c:/c] }
volumes: { a: { ${first} }, b: , c: { x-standby: false } }`;
  const cause = "it is used together with volume c, which has `x-standby: false`";
  expect(() => read(file("x-standby: true"))).toThrow(cause);
  expect(read(`x-standby: true${file("")}`)).toEqual({
    labels: ["other s_c.enabled=false"],
    warnings: [
      expect.stringContaining(`volume a gets no standby, because ${cause}`),
      expect.stringContaining(`volume b gets no standby, because ${cause}`),
    ],
  });
});

test.each([
  ["x-standby:", /x-standby must be true, false or a mapping such as .*, not empty/],
  ["x-standby: 5m", /must be true, false or a mapping such as { max_age: 5m }, not "5m"/],
  ["x-standby: [true]", /x-standby must be .*, not a list/],
  ["x-standby: { max_age: 300 }", /max_age: must be a duration from 30s to 500h.*not "300"/],
  ["x-standby: { max_age: 5s }", /max_age: must be a duration from 30s/],
  ["x-standby: { max-age: 5m }", /max-age is not a setting of Skep \(did you mean max_age\?\)/],
  ["x-standby: { enabled: maybe }", /enabled: must be true or false, not "maybe"/],
  ["standby: true", /standby is not a key .*did you mean .*x-standby/],
])("%s is refused, at the top and on a volume", (line, message) => {
  expect(() => read(`${SERVICES}volumes: { data: , files: }\n${line}`)).toThrow(message);
  expect(() => read(`${SERVICES}volumes:\n  files:\n  data:\n    ${line}`)).toThrow(message);
});

test.each([
  [
    "x-standy: true\nservices: { db: { image: a } }",
    "x-standy is ignored (did you mean x-standby?)",
  ],
  ["x-stand-by: true\nservices: { db: { image: a } }", "(did you mean x-standby?)"],
  [`${SERVICES}volumes: { files: , data: { x-stanby: true } }`, "(did you mean x-standby?)"],
  [
    "services: { db: { image: a, x-standby: true } }",
    "services.db.x-standby is ignored: write volumes.NAME.x-standby",
  ],
])("%j gets a warning", (compose, warning) => {
  expect(read(compose).warnings).toEqual([expect.stringContaining(warning)]);
});

test("the key at the top of an included file gets a warning", () => {
  const files = {
    "compose.yaml": "include: [db.yaml]",
    "db.yaml": "x-standby: true\nservices: { db: { image: a } }",
  };
  expect(load({ files }).warnings).toEqual([expect.stringContaining("top of an included file")]);
});
