import { afterAll, beforeAll, expect, test } from "vitest";

import { checkCall } from "../../test/setup/command-lines.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";
import { DaemonUnreachableError } from "../errors.js";
import { withNextStep } from "./next-steps.js";

const CREATE = "service create --detach --no-resolve-image";

let swarm: SimulatedSwarm;
const skep = (line: string) => swarm.skep(line, { input: "x" });

beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
  for (const line of [
    "secret create key -",
    "config create motd -",
    "network create --driver overlay net",
    `${CREATE} --name web --secret key image`,
  ])
    expect(await skep(line)).toMatchObject({ status: 0 });
});
afterAll(() => swarm[Symbol.asyncDispose]());

test.each([
  ["service ps wbe", "service ls"],
  ["service logs wbe", "service ls"],
  ["service scale wbe=2", "service ls"],
  ["node inspect host9", "node ls"],
  ["stack ps shop", "stack ls"],
  ["volume rm data", "volume ls"],
  ["webhook rm chat", "webhook ls"],
  ["image rm shop:1", "image ls"],
  ["client-cert revoke ci", "client-cert ls"],
  [`${CREATE} --config page image`, "config ls"],
  [`${CREATE} --name web image`, "service update web"],
  ["secret create key -", "secret rotate key FILE"],
  ["config create motd -", "config rotate motd FILE"],
  ["network create --driver overlay net", "network ls"],
  ["secret rm key", "service update --secret-rm key SERVICE"],
  ["service rollback web", "service history web"],
  ["node demote manager1", "node promote NODE"],
  ["node rm manager1", "node demote "],
])("skep %s fails, and recommends skep %s", async (line, next) => {
  const { status, stderr } = await skep(line);
  const [, advised = ""] = /\n.*'skep ([^']*)'.*\n$/.exec(stderr) ?? [];
  expect([status, advised]).toEqual([1, expect.stringContaining(next)]);
  await checkCall(advised.split(" "));
});

test("Compose's flag for the file suggests Skep's", async () => {
  expect((await skep("deploy -f compose.yaml")).stderr).toContain("did you mean -c");
  expect((await skep("service scale -f web=1")).stderr).not.toContain("did you mean");
});

test("without a daemon on this machine, the advice is to set up a cluster", () => {
  const adviceAt = (address: string) =>
    withNextStep(new DaemonUnreachableError(address, { cause: undefined }).message);
  expect(adviceAt("unix:///run/skep/skep.sock")).toContain("skep cluster up");
  expect(adviceAt("tcp://host1:2376")).not.toContain("skep cluster up");
});

test.each([
  "service wbe is not ready",
  "web: exec: httpd not found",
  "web: 0 out of 1 tasks\n  | config /etc/app.yml not found",
  "volume data not found: restore it with skep backup restore",
])("another error stays as it is: %s", (message) => {
  expect(withNextStep(message)).toBe(message);
});

test("several errors get one piece of advice", () => {
  expect(withNextStep("no such service: a\nno such service: b")).toBe(
    "no such service: a\nno such service: b\nRun 'skep service ls' to see which exist.",
  );
});

test.each([
  ["key.v1", true],
  ["key", false],
])("a deployment is advised for the secret %s in use: %s", (name, isAdvised) => {
  const advised = withNextStep(`secret '${name}' is in use by the following service: migrate`);
  expect(advised.includes("'skep deploy'")).toBe(isAdvised);
  expect(advised).toContain(`--secret-rm ${name} SERVICE`);
});
