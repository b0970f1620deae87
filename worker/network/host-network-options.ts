/** What `HostNetwork` needs from its host. */
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { DnsServerSupervisor } from "./dns/dns-server-supervisor.js";
import type { Kernel } from "./kernel/kernel.js";

export interface HostNetworkOptions {
  readonly nodeId: NodeId;
  /** A folder that nothing else uses. */
  readonly folder: string;
  readonly kernel: Kernel;
  /** `--data-path-addr`: the address that other hosts send overlay traffic to. */
  readonly dataPath?: string;
  readonly ownPorts?: readonly string[];
  readonly dnsServer: DnsServerSupervisor;
  /** The file whose search domains apply to tasks without their own. Default: `/etc/resolv.conf`. */
  readonly hostResolvConf?: string;
  readonly measurements?: Measurements;
  readonly clock: Clock;
  readonly logger: Logger;
}
