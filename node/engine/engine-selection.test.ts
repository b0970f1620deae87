import { symlink } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { temporaryFolder } from "../../test/test-host.js";
import type { EngineChoice } from "./choose-engine.js";
import { EngineSelection } from "./engine-selection.js";

test.each<{ choice: EngineChoice; atEntry: string }>([
  { choice: "auto", atEntry: "docker" },
  { choice: "process", atEntry: "process" },
])("Docker is installed after skepd --engine $choice", async ({ choice, atEntry }) => {
  const dataDir = await temporaryFolder();
  const engineSocket = join(dataDir, "docker.sock");
  const selection = new EngineSelection({
    ...{ clock: systemClock, dataDir, engine: choice, engineSocket, logger: silentLogger },
    ...{ networks: "off", programPath: "" },
  });
  expect(await selection.selectAtStart()).toMatchObject({ engine: "process" });
  await using docker = await FakeDaemon.start({ "GET /_ping": () => "OK" });
  await symlink(docker.socketPath, engineSocket);
  expect(await selection.selectAtEntry()).toMatchObject({ engine: atEntry });
  expect(selection.kind).toBe(atEntry);
});
