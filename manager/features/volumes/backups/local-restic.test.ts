/** What the restore of a cluster asks of its host's engine in order to run restic. */
import { afterEach, expect, test } from "vitest";

import { EngineClient } from "../../../../shared/engine/engine-client.js";
import { silentLogger } from "../../../../shared/ports/logger.js";
import { seededRandom } from "../../../../shared/ports/random.js";
import { systemClock } from "../../../../shared/ports/system-clock.js";
import { reply, ScriptedEngine } from "../../../../test/scripted-engine.js";
import { LocalRestic } from "./local-restic.js";
import { acceptRepository } from "./repository-request.js";

let engine: ScriptedEngine;
afterEach(() => engine.close());

async function resticOnEngineWithoutImage(pull: "succeeds" | "fails"): Promise<LocalRestic> {
  let hasImage = false;
  engine = await ScriptedEngine.listen(({ url = "" }, response) => {
    if (url.startsWith("/images/create")) {
      hasImage = pull === "succeeds";
      reply(response, hasImage ? 200 : 500, hasImage ? {} : { message: "no registry" });
    } else if (hasImage) reply(response, 200, { Id: "helper" });
    else reply(response, 404, { message: "no such image" });
  });
  const client = new EngineClient(() => engine.socketPath, systemClock);
  const sent = { Repository: "/backups", Password: "password", Image: "restic:1" };
  const repository = acceptRepository(undefined, sent, seededRandom("restic"));
  return new LocalRestic({ engine: client, clock: systemClock, logger: silentLogger }, repository);
}

test("a missing image is pulled, and one container serves until the end", async () => {
  const local = await resticOnEngineWithoutImage("succeeds");
  await local.open();
  await local.open();
  await local[Symbol.asyncDispose]();
  expect(engine.requests).toEqual([
    "POST /containers/create",
    "POST /images/create?fromImage=restic:1",
    "POST /containers/create",
    "POST /containers/helper/start",
    "DELETE /containers/helper?force=true&v=true",
  ]);
});

test("an image that cannot be pulled is named, with the remedy", async () => {
  const local = await resticOnEngineWithoutImage("fails");
  await expect(local.open()).rejects.toThrow(/^cannot pull restic:1: no registry; .* --image$/);
});
