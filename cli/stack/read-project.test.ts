// `skep deploy` reads a project as Compose does, or warns.
import { symlinkSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { FINDINGS, valuesAt } from "../../test/compose/findings.js";
import { readWithSkep } from "../../test/compose/sample.js";
import { ProjectFolder } from "../../test/project-folder.js";

const WEB = "services: { web: { image: web } }";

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

test.each([
  [{ ".env": "COMPOSE_FILE=prod.yaml" }, "applies only if you run the command in its folder"],
  [{ "compose.yaml": `x-check: \${A:?}\n${WEB}` }, "refuse x-check: the variable A is required"],
])("%j gives a warning in a subfolder", (more, warning) => {
  const files = { "compose.yaml": WEB, "app/page": "", ...more };
  using folder = new ProjectFolder(files);
  expect(readWithSkep({ files, cwd: "app" }, folder.path).warnings).toContain(warning);
});
