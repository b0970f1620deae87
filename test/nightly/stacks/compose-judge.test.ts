// `docker compose config` judges how `skep deploy` reads generated projects. It needs no engine.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { FINDINGS, valuesAt } from "../../compose/findings.js";
import { generateProject } from "../../compose/generate.js";
import { type Meaning, meaningOf } from "../../compose/meaning.js";
import { HOME, readWithSkep, type Sample, type SkepReading } from "../../compose/sample.js";
import { ProjectFolder } from "../../project-folder.js";
import { condaObstacle, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";

/** 5.5.1 has a bug: a service cannot return to a value that the service that it extends has changed. */
const COMPOSE = { name: "docker-compose-5.1.4", packages: ["docker-compose=5.1.4"] };

/** Such as `17` or `1-5000`. */
const SEEDS = process.env["SKEP_COMPOSE_SEEDS"] ?? "1-200";
const [FIRST = 1, LAST = FIRST] = SEEDS.split("-").map(Number);

describeIf("Compose 5", condaObstacle(COMPOSE), () => {
  let program: string;
  const refusals: string[] = [];

  beforeAll(async () => {
    program = join(await provideConda(COMPOSE), "bin/docker-compose");
  });

  test.for(FINDINGS)("confirms the finding: %s", ([_name, sample, expected, warning]) => {
    using folder = new ProjectFolder(sample.files);
    const verdict = readWithCompose(program, sample, folder.path);
    if (typeof verdict === "string") expect.fail(verdict);
    if (warning === undefined) expect(valuesAt(verdict, expected)).toEqual(expected);
    else expect(valuesAt(verdict, expected)).not.toEqual(expected);
  });

  test.each(Array.from({ length: LAST - FIRST + 1 }, (_, index) => FIRST + index))(
    "reads the project of seed %i as Skep does",
    (seed) => {
      const sample = generateProject(seed);
      if (FIRST === LAST) process.stdout.write(stringify(sample, { lineWidth: 0 }));
      using folder = new ProjectFolder(sample.files);
      const verdict = readWithCompose(program, sample, folder.path);
      if (typeof verdict === "string") refusals.push(verdict);
      else expect(unexplained(verdict, readWithSkep(sample, folder.path))).toEqual([]);
    },
  );

  test("accepts most of the generated projects", () => {
    expect(refusals.length, refusals.join("")).toBeLessThan((LAST - FIRST + 1) / 4);
  });
});

/** @returns the message if Compose refuses the project */
function readWithCompose(program: string, sample: Sample, folder: string): Meaning | string {
  const flags = Object.entries(sample.flags ?? {}).flatMap(([name, values]) =>
    [values].flat().map((value) => `--${name.replace("compose-", "")}=${value}`),
  );
  const { status, stdout, stderr } = spawnSync(program, [...flags, "config"], {
    cwd: join(folder, sample.cwd ?? ""),
    env: { HOME, DOCKER_CONFIG: folder, DOCKER_HOST: "unix:///dev/null", ...sample.env },
    encoding: "utf8",
  });
  if (status !== 0) return stderr.replaceAll(/^time=.*\n/gm, "");
  // The output is a Compose file again, so its dollar signs are doubled.
  return meaningOf(parse(stdout.replaceAll("$$", "$")) as Record<string, unknown>);
}

/** The differences of which no warning names the key. */
function unexplained(compose: Meaning, { meaning, warnings, currentStack }: SkepReading): string[] {
  expect(currentStack).toBe(meaning["name"]);
  const warned = [...warnings.matchAll(/ (\S+) differs from Compose/g)].map(([, path]) => path);
  const renamed = (value: string | undefined): string | undefined =>
    warned.includes("name") ? value?.replaceAll(currentStack, compose["name"] ?? "") : value;
  return Object.keys({ ...compose, ...meaning })
    .filter((path) => compose[path] !== renamed(meaning[path]))
    .filter((path) => !warned.some((key) => `${path}.`.startsWith(`${key ?? ""}.`)))
    .map((path) => `${path}: ${JSON.stringify({ compose: compose[path], skep: meaning[path] })}`);
}
