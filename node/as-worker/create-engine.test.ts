import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import type { ClusterId, NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { describeIf } from "../../test/setup/requirements.js";
import type { Confiner } from "../../worker/engine/docker/confiner.js";
import { poolUnavailableReason } from "../../worker/volumes/pool/pool-support.js";
import { createEngine } from "./create-engine.js";

describeIf("the pool's helper", poolUnavailableReason(), () => {
  test("is not in the cgroup of all tasks, which systemd stops before the last round", async () => {
    const dataDir = mkdtempSync(join(tmpdir(), "skep-engine-"));
    const engineSocket = join(dataDir, "engine.sock");
    const created: unknown[] = [];
    const engine = createServer((request, response) => {
      if (request.url?.includes("/containers/create") !== true) response.writeHead(404).end("{}");
      else
        void json(request).then((config) => {
          created.push(config);
          response.writeHead(400).end("{}");
        });
    });
    onTestFinished(() => {
      engine.close().closeAllConnections();
      rmSync(dataDir, { recursive: true });
    });
    await once(engine.listen(engineSocket), "listening");
    const { pool } = createEngine("docker", {
      identity: { clusterId: "cluster" as ClusterId, nodeId: "node" as NodeId, hostname: "host" },
      engineSocket,
      socketPath: join(dataDir, "skep.sock"),
      dataDir,
      network: { kind: "available" },
      confiner: { cgroupParent: "skep.slice" } as Confiner,
      poolDevice: join(dataDir, "disk"),
      onVolumesChanged: () => undefined,
      clock: systemClock,
      logger: silentLogger,
    });
    await pool?.snapshots.list(new AbortController().signal).catch(() => undefined);
    expect(created).toHaveLength(1);
    expect(created[0]).not.toHaveProperty("HostConfig.CgroupParent");
  });
});
