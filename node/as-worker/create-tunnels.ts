/** Creates the tunnels through which managers reach this host's containers, images and disks. */
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { Agent } from "../../worker/agent/agent.js";
import { ContainerApi } from "../../worker/container-api/container-api.js";
import { TunnelConnector } from "../../worker/container-api/tunnel-connector.js";
import { reportUsage } from "../../worker/container-api/usage-report.js";
import type { Isolator } from "../../worker/drill/isolator.js";
import type { ClusterImages } from "../../worker/images/cluster-images.js";
import { ImageRequests } from "../../worker/images/image-requests.js";
import type { Router } from "../../worker/routes/router.js";
import type { GuardParts } from "./create-disk-guard.js";
import type { DiskParts } from "./create-disk-monitor.js";
import type { HostEngine } from "./create-engine.js";
import type { WorkerOptions } from "./worker-options.js";

/** Managers wait no longer for what the tasks use. */
const USAGE_TIMEOUT_MS = 3_000;

interface Parts {
  readonly clusterImages: ClusterImages;
  readonly disk: DiskParts;
  readonly guard: GuardParts;
  readonly isolator: Isolator;
  readonly router: Router | undefined;
  readonly agent: () => Agent;
}

export function createTunnels(
  { clock, engineSocket, features, identity, logger }: WorkerOptions,
  { confiner, containerRequests, engine }: HostEngine,
  { agent, clusterImages, disk, guard, isolator, router }: Parts,
): TunnelConnector {
  const client = new EngineClient(() => engineSocket, clock);
  const { built, monitor } = disk;
  const images = built && new ImageRequests(client, clusterImages, { built, confiner, logger });
  const context = { engine, tasks: () => agent().tasks, router, clock, logger };
  const jsonRoutes = new Map(features.flatMap((each) => [...(each.nodeRoutes?.(context) ?? [])]));
  const api = new ContainerApi(
    containerRequests,
    () => reportUsage(engine, monitor, clock, AbortSignal.timeout(USAGE_TIMEOUT_MS)),
    isolator,
    { images, jsonRoutes, router, room: guard.requests },
  );
  return new TunnelConnector({ identity, clock, accept: (socket) => api.accept(socket) });
}
