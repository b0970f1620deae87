// `skep deploy` reads a project as Compose does, or warns.
import { symlinkSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { FINDINGS, valuesAt } from "../../test/compose/findings.js";
import { readWithSkep, type Sample } from "../../test/compose/sample.js";
import { ProjectFolder } from "../../test/project-folder.js";

const WEB = "services: { web: { image: web } }";

function warningsOf(sample: Sample): string {
  using folder = new ProjectFolder(sample.files);
  return readWithSkep(sample, folder.path).warnings;
}

test.for(FINDINGS)("%s", ([_name, sample, expected, warning]) => {
  using folder = new ProjectFolder(sample.files);
  const { meaning, warnings, currentStack } = readWithSkep(sample, folder.path);
  expect(valuesAt(meaning, expected)).toEqual(expected);
  expect(currentStack).toBe(meaning["name"]);
  if (warning === undefined) expect(warnings).not.toContain("Compose");
  else expect(warnings).toContain(warning);
});

test.each([
  [{ COMPOSE_FILE: "compose.yaml:b.yaml" }, /^COMPOSE_FILE names "b.yaml", which is not a file$/],
  [{ COMPOSE_FILE: "compose.yaml;b.yaml" }, /separate files with ":"/],
  [{ COMPOSE_ENV_FILES: "none.env" }, /cannot read none.env/],
])("%j is refused", (env, message) => {
  const files = { "compose.yaml": WEB };
  using folder = new ProjectFolder(files);
  expect(() => readWithSkep({ files, env }, folder.path)).toThrow(message);
});

test.each([".env", "optional.env"])("%s is not skipped if it cannot be read", (name) => {
  const keys = "image: web, env_file: [{ path: optional.env, required: false }]";
  const files = { "compose.yaml": `services: { web: { ${keys} } }` };
  using folder = new ProjectFolder(files);
  symlinkSync(name, join(folder.path, name));
  expect(() => readWithSkep({ files }, folder.path)).toThrow(`cannot read ${folder.path}/${name}`);
});

test("an extension that Compose would refuse gives a warning", () => {
  const files = { "compose.yaml": `x-check: \${A:?}\n${WEB}` };
  expect(warningsOf({ files })).toContain("refuse x-check: the variable A is required");
});

test.each([".env", "app/.env"])("a subfolder does not pass over COMPOSE_FILE of %s", (path) => {
  const files = { "compose.yaml": WEB, "app/src/page": "", [path]: "COMPOSE_FILE=prod.yaml" };
  expect(() => warningsOf({ files, cwd: "app/src" })).toThrow(`Shop/${path} applies only in its`);
});

test("a subfolder accepts a COMPOSE_FILE that names the default file", () => {
  const files = { "compose.yaml": WEB, "app/page": "", ".env": "COMPOSE_FILE=./compose.yaml" };
  expect(warningsOf({ files, cwd: "app" })).toBe("Reading ../compose.yaml\n");
});

test("an env_file that takes a variable from the service's environment gives a warning", () => {
  const compose = "services: { web: { image: web, env_file: a, environment: [B=new] } }";
  const files = { "compose.yaml": compose, a: "B=old\nA=$B\nC=c" };
  expect(warningsOf({ files })).toMatch(/^compose.yaml:1: the value of A uses .*\n$/);
});

const web = (keys: string): string => `services: { db: { image: a }, web: { image: a, ${keys} } }`;

/** The ways in which keys change earlier ones. */
function layered(base: string, keys: string): Sample[] {
  return [
    `${web(base)}\n---\n${web(keys)}`,
    `include: [base.yaml]\n${web(keys)}`,
    `include: [base.yaml]\n---\n${web(keys)}`,
    web(`extends: { file: base.yaml, service: web }, ${keys}`),
  ].map((text) => ({ files: { "compose.yaml": text, "base.yaml": web(base) } }));
}

test.each([
  [
    "condition: service_healthy",
    "[db]",
    /: services.web.depends_on.db loses `condition: service_healthy`/,
  ],
  ["required: false", "[db]", /loses `required: false`/],
  ["condition: service_started", "[db]", /^$/],
  ["condition: service_healthy", "!override [db]", /^$/],
  ["condition: service_healthy", "{ db: { condition: service_started } }", /^$/],
])("a dependency with %s, and later %s, gives the warnings %s", (setting, later, warning) => {
  for (const sample of layered(`depends_on: { db: { ${setting} } }`, `depends_on: ${later}`))
    expect(warningsOf(sample)).toMatch(warning);
});

test("a tag on include, which removes no earlier file, gives a warning", () => {
  const compose = `include: [base.yaml]\n---\ninclude: !reset []\n${WEB}`;
  const files = { "compose.yaml": compose, "base.yaml": WEB };
  expect(warningsOf({ files })).toContain("compose.yaml:3: !reset on include has no effect");
});

test.each([
  ["[A=a]", /services.web.environment.A differs from Compose/],
  ["{ A: a }", /^$/],
  ["[B=b]", /^$/],
])("!reset of a variable after %s gives the warnings %s", (before, warning) => {
  for (const sample of layered(`environment: ${before}`, "environment: { A: !reset null }"))
    expect(warningsOf(sample)).toMatch(warning);
});

const SOCKET = "volumes: [/var/run/docker.sock:/var/run/docker.sock]";

test.each([
  ["depends_on: [db]", /depends_on: the name db works only after that service's first health/],
  ["depends_on: { db: { condition: service_healthy } }", /^$/],
  ["depends_on: [cache]", /^$/],
  [`${SOCKET}, command: -f com.docker.compose.project=x`, /only the containers of one host/],
  [SOCKET, /^$/],
  ["environment: [URL=redis://myshop-cache-1:1]", /myshop-cache-1 exists only .*: write cache\n$/],
  ["environment: [URL=redis://myshop-cache-10]", /^$/],
  ["attach: false, ports: [{ target: 80, name: web, app_protocol: http }]", /^$/],
])("a service with %s has the warnings %s", (keys, warning) => {
  const db = "db: { image: db, healthcheck: { test: ready, interval: 2m } }";
  const cache = "cache: { image: cache, healthcheck: { test: ready, interval: 30s } }";
  const files = { "compose.yaml": `services: { ${db}, ${cache}, web: { image: web, ${keys} } }` };
  expect(warningsOf({ files, env: {} })).toMatch(warning);
});
