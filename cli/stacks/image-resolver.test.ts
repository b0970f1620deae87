import { describe, expect, test } from "vitest";

import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { ProjectFolder } from "../../test/project-folder.js";
import { ErrorResponse, FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";

const COPY = "skep.internal/postgres:18";
const [PUSHED, EARLIER] = [`sha256:${"a".repeat(64)}`, `sha256:${"b".repeat(64)}`];

/** The image in the plan of `skep deploy`, while the cluster has a copy. */
async function plannedImage({ hasRegistry = false, isOfAdmin = true, running = "" }) {
  using folder = new ProjectFolder({
    "compose.yaml": "services: { db: { image: postgres:18, pull_policy: missing } }",
  });
  const Spec = { Name: "myshop_db", TaskTemplate: { ContainerSpec: { Image: running } } };
  await using daemon = await FakeDaemon.start({
    "GET /info": () => ({ Swarm: { ControlAvailable: true } }),
    "GET /services": () => (running ? [{ ID: "s1", Spec }] : []),
    "GET /nodes": () => [],
    "GET /networks": () => [],
    "GET /skep/v1/images": () => [
      { ID: PUSHED, Names: [COPY], AdminNames: isOfAdmin ? [COPY] : [] },
    ],
    "GET /distribution/postgres:18/json": () =>
      hasRegistry ? { Descriptor: { digest: EARLIER } } : new ErrorResponse(403, "no"),
    "POST /skep/v1/stacks/myshop/deployments/plan": () => ({
      Remove: [],
      RouteMoves: [],
      Secrets: [],
      Configs: [],
      Services: [],
      Warnings: [],
    }),
  });
  const { status, stderr } = await runSkep(["deploy", "--plan", "-c", folder.composeFile], {
    socketPath: daemon.socketPath,
    files: folder.files,
  });
  expect(status, stderr).toBe(0);
  const { Services } = daemon.changes[0]!.body as { Services: { Spec: ServiceSpec }[] };
  return Services[0]?.Spec.TaskTemplate?.ContainerSpec?.Image;
}

describe("with pull_policy: missing, the cluster's copy of an image", () => {
  test.each([
    ["is used if no registry gives the image", {}, `${COPY}@${PUSHED}`],
    ["is used by a service that has no digest", { running: "postgres:18" }, `${COPY}@${PUSHED}`],
    ["is not used if a registry gives the image", { hasRegistry: true }, "postgres:18"],
    ["is not used if an operator has pushed it", { isOfAdmin: false }, "postgres:18"],
    [
      "stays once it runs",
      { hasRegistry: true, running: `${COPY}@${EARLIER}` },
      `${COPY}@${EARLIER}`,
    ],
  ])("%s", async (_, cluster, image) => {
    expect(await plannedImage(cluster)).toBe(image);
  });
});
