/** The real pool of a host whose disk a test controls. */
import type { EngineClient } from "../shared/engine/engine-client.js";
import { silentLogger } from "../shared/ports/logger.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { DEFAULT_DISK_LIMITS } from "../worker/disk/core/disk-space.js";
import type { EngineIdentity } from "../worker/engine/engine.js";
import { HostPool, type HostPoolOptions } from "../worker/volumes/pool/host-pool.js";
import { VolumeEngine } from "../worker/volumes/volume-engine.js";

interface Host extends Partial<HostPoolOptions> {
  readonly client: EngineClient;
  readonly identity: EngineIdentity;
  readonly list: HostPoolOptions["list"];
  readonly dataDir: string;
}

export function poolOn(disks: HostPoolOptions["disks"], host: Host): HostPool {
  return new HostPool({
    engine: new VolumeEngine(host.client, host.identity.nodeId),
    disks,
    limits: DEFAULT_DISK_LIMITS,
    hostname: host.identity.hostname,
    onChange: () => undefined,
    clock: systemClock,
    logger: silentLogger,
    ...host,
  });
}
