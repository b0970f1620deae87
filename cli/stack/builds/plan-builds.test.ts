import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, test } from "vitest";

import { temporaryFolder } from "../../../test/test-host.js";
import { BadValueError } from "../../errors.js";
import { loadProject } from "../project.js";
import { planBuilds } from "./plan-builds.js";

async function plan(files: Record<string, string>) {
  const folder = await temporaryFolder();
  for (const [name, text] of Object.entries({ ".env": "", Dockerfile: "", ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  const readText = (path: string): string => {
    try {
      return readFileSync(path, "utf8");
    } catch (cause) {
      throw new BadValueError("missing", { cause });
    }
  };
  const source = { files: [join(folder, "compose.yaml")], stackName: "shop", env: { SET: "1" } };
  const reading = { dialect: "compose", interpolation: "replace-variables" } as const;
  return { folder, ...planBuilds(loadProject({ ...source, ...reading, readText }, [])) };
}

test("services that share an image get one build", async () => {
  const { builds, project } = await plan({
    "compose.yaml": `services:
      web: { build: { args: [SET, UNSET, A=b] }, image: "me/app:1" }
      worker: { image: "me/app:1" }
      my_job: { build: . }
      db: { image: postgres }`,
  });
  expect(builds.map(({ name }) => name)).toEqual(["shop/my-job:latest", "me/app:1"]);
  expect(builds.find(({ service }) => service === "web")?.request.args).toEqual({
    SET: "1",
    A: "b",
  });
  expect(project.model.services?.get("worker")?.image).toBe("skep.internal/me/app:1");
  expect(project.model.services?.get("db")?.image).toBe("postgres");
});

test("an included project builds its own folder", async () => {
  const { builds, folder } = await plan({
    "compose.yaml": "include: [api/compose.yaml]",
    "api/compose.yaml": "services: { api: { build: { additional_contexts: { lib: lib } } } }",
    "api/Dockerfile": "",
  });
  expect(builds[0]?.request).toMatchObject({
    context: join(folder, "api"),
    buildKitFlags: [{ flag: `--build-context=lib=${folder}/api/lib` }],
  });
});

test.each([
  ["a: { build: nowhere }", "nowhere does not exist"],
  ["a: { build: { secrets: [token] } }", "the secret token needs a file"],
  ["a: { build: ., image: x }, b: { build: { target: t }, image: x }", "builds another image"],
])("%s is refused", async (services, message) => {
  await expect(plan({ "compose.yaml": `services: { ${services} }` })).rejects.toThrow(message);
});

test("a service can name a built image as Compose does", async () => {
  const { project } = await plan({
    "compose.yaml": "services: { web: { build: . }, worker: { image: shop-web } }",
  });
  expect(project.model.services?.get("worker")?.image).toBe("skep.internal/shop/web:latest");
});

test("an invalid name is refused before the build", async () => {
  const files = { "compose.yaml": 'services: { web: { build: ., image: "app:" } }' };
  await expect(plan(files)).rejects.toThrow('the image "app:": invalid reference format');
});
