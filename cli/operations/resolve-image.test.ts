import { describe, expect, test } from "vitest";

import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { ErrorResponse, FakeDaemon, type RequestHandler } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";

const DIGEST = `sha256:${"d".repeat(64)}`;

interface Outcome {
  readonly image: string | undefined;
  readonly platforms: unknown;
  readonly stderr: string;
}

async function createWith(image: string, registry: RequestHandler): Promise<Outcome> {
  await using daemon = await FakeDaemon.start({
    "GET /distribution/nginx:latest/json": registry,
    "POST /services/create": () => ({ ID: "s1" }),
  });
  const { stderr } = await runSkep(["service", "create", "-d", image], {
    socketPath: daemon.socketPath,
  });
  const task = (daemon.changes[0]?.body as ServiceSpec | undefined)?.TaskTemplate;
  return { image: task?.ContainerSpec?.Image, platforms: task?.Placement?.Platforms, stderr };
}

describe("an image is pinned to its digest in the registry", () => {
  test("with the supported platforms", async () => {
    const found = await createWith("nginx", () => ({
      Descriptor: { digest: DIGEST },
      Platforms: [
        { architecture: "amd64", os: "linux" },
        { architecture: "arm", os: "linux", variant: "v7" },
      ],
    }));
    expect(found).toEqual({
      image: `nginx:latest@${DIGEST}`,
      platforms: [
        { Architecture: "amd64", OS: "linux" },
        { Architecture: "", OS: "linux" },
      ],
      stderr: "",
    });
  });

  test("unless it already has a digest", async () => {
    const { image, stderr } = await createWith(
      `nginx@${DIGEST}`,
      () => new ErrorResponse(500, "asked"),
    );
    expect([image, stderr]).toEqual([`nginx@${DIGEST}`, ""]);
  });

  test("unless the registry lookup fails: this prints a warning", async () => {
    const { image, stderr } = await createWith("nginx", () => new ErrorResponse(403, "no"));
    expect(image).toBe("nginx:latest");
    expect(stderr).toMatch(/^image nginx:latest could not be accessed on a registry .*\n$/);
  });

  test("unless the host has no engine", async () => {
    const { image, stderr } = await createWith("nginx", () => new ErrorResponse(501, "no engine"));
    expect([image, stderr]).toEqual(["nginx:latest", ""]);
  });
});
