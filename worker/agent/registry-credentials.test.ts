/** From the assignment to the engine: the credentials of a pull are used, and never stored. */
import { EventEmitter, once } from "node:events";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import type { ClusterId, NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { seededRandom } from "../../shared/ports/random.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { sampleTask } from "../../test/samples/objects.js";
import { reply, ScriptedEngine } from "../../test/scripted-engine.js";
import { revealed } from "../../test/setup/revealed.js";
import { DockerEngine } from "../engine/docker/docker-engine.js";
import { AssignmentHandler } from "./assignment-handler.js";
import { RunnerSet } from "./runner-set.js";
import { StatusReporter } from "./status-reporter.js";
import { TaskDb } from "./task-db.js";

const REGISTRY = "registry.test:5000";
const PASSWORD = "hunter2";

test("a pull uses the credentials of the assignment, which are not written to disk", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skep-credentials-"));
  const pulls = new EventEmitter();
  const pulled = once(pulls, "pull");
  const scripted = await ScriptedEngine.listen((request, response) => {
    response.setHeader("api-version", "1.41");
    if (request.url?.includes("/images/create") === true) pulls.emit("pull", request);
    reply(response, 200, {});
  });
  const engine = new DockerEngine({
    identity: { clusterId: "c" as ClusterId, nodeId: "n" as NodeId, hostname: "host-a" },
    socketPath: scripted.socketPath,
    network: { kind: "unavailable", reason: "not needed" },
    clock: systemClock,
    logger: silentLogger,
  });
  const storage = new TaskDb({ folder, clock: systemClock, logger: silentLogger });
  const reporter = new StatusReporter(() => undefined);
  const random = seededRandom("credentials");
  const runners = new RunnerSet(
    { engine, clock: systemClock, random, logger: silentLogger },
    reporter,
  );
  const handler = new AssignmentHandler({
    storage,
    onNetworksApplied: () => undefined,
    logger: silentLogger,
  });
  const stop = new AbortController();
  const running = runners.run(stop.signal);
  runners.syncWithEngine([]);

  const fence = { epoch: 1, term: 1, sequence: 1 };
  await handler.restore(reporter);
  await handler.handleWelcome(fence);
  const status = { state: "assigned", atMs: 0, message: "" } as const;
  const task = { ...sampleTask(), desired: "running" as const, status };
  const { serviceId, revision } = task;
  const auth = JSON.stringify({ password: PASSWORD, serveraddress: REGISTRY });
  await handler.handleAssignments(
    {
      ...{ fence, kind: "complete", sequence: 1, tasks: [task], removed: [] },
      templates: [
        {
          ...{ serviceId, revision, serviceName: "web", serviceLabels: {} },
          template: { ContainerSpec: { Image: `${REGISTRY}/app:1` } },
        },
      ],
      registryCredentials: [{ id: REGISTRY, version: 1, createdAtMs: 0, updatedAtMs: 0, auth }],
    },
    { runners, reporter },
  );
  const [{ headers }] = (await pulled) as [IncomingMessage];
  const sent = Buffer.from(String(headers["x-registry-auth"]), "base64url").toString();
  expect(sent).toBe(auth);

  stop.abort(new Error("done"));
  await running;
  await storage.flush();
  const files = await readdir(folder);
  const stored = await Promise.all(files.map((name) => readFile(join(folder, name), "utf8")));
  expect(stored.join("")).toContain(REGISTRY);
  expect(revealed(stored.join(""), PASSWORD)).toEqual([]);
  await scripted.close();
  await rm(folder, { recursive: true });
});
