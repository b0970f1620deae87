// A command that ignores an edit of the project's files says so.
import { afterAll, beforeAll, expect, test } from "vitest";

import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const FILE = `
name: shop
services:
  web: { image: web, env_file: .env, secrets: [key] }
  worker: { image: web }
secrets: { key: { file: key.txt } }
`;
const FILES = { "/app/compose.yaml": FILE, "/app/.env": "PW=first", "/app/key.txt": "one" };
const NEW_PASSWORD = { "/app/.env": "PW=second" };

let swarm: SimulatedSwarm;
beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
  await stderrOf("deploy --resolve-image=never");
});
afterAll(() => swarm[Symbol.asyncDispose]());

async function stderrOf(line: string, edits = {}): Promise<string> {
  const env = { COMPOSE_FILE: "/app/compose.yaml" };
  const { status, stderr } = await swarm.skep(line, { env, files: { ...FILES, ...edits } });
  // Simulated containers run no commands.
  if (!line.startsWith("exec")) expect(status, stderr).toBe(0);
  return stderr;
}

test.each([
  ["restart web", NEW_PASSWORD, "web (environment.PW).\nA restart"],
  ["restart web", { "/app/key.txt": "two" }, "web (file key)."],
  ["restart", { "/app/compose.yaml": FILE.replace("web }", "web:2 }") }, "worker (image)."],
  ["scale web=1", NEW_PASSWORD, "web (environment.PW).\nNew replicas"],
  ["run -d web true", NEW_PASSWORD, "web (environment.PW).\nThe command"],
  ["exec --env-file /app/.env web.1 env", NEW_PASSWORD, "web (environment.PW).\nThe container"],
])("%s names the edit %j", async (line, edits, text) => {
  expect(await stderrOf(line, edits)).toContain(`files differ from the deployed ${text}`);
});

test("nothing is said without an edit, or of another service or stack", async () => {
  expect(await stderrOf("restart web")).toBe("");
  expect(await stderrOf("restart worker", NEW_PASSWORD)).toBe("");
  await stderrOf("deploy --resolve-image=never -p staging", NEW_PASSWORD);
  expect(await stderrOf("restart -d -p staging")).toBe("");
});

test("a rollback says that the files still have what it has undone", async () => {
  await stderrOf("deploy --resolve-image=never", NEW_PASSWORD);
  expect(await stderrOf("rollback", NEW_PASSWORD)).toContain("web (environment.PW).\nA rollback");
});
