/** Another orchestrator on the engines of a laboratory, and its figures in a report. */
import type { ServiceSpec } from "../shared/docker-api/service-spec.js";
import type { Peer } from "./report.js";

export interface PeerCluster extends AsyncDisposable {
  /** The name in reports. */
  readonly name: string;
  /** @param host a manager's; the default is the first host */
  create(spec: ServiceSpec, host?: string): Promise<void>;
  remove(service: string): Promise<void>;
  /** @returns the name of the leader's host */
  leader(): Promise<string>;
}

/** The ratio of a goal "ahead of". */
export const AHEAD = 1;

/** @returns no peer without a value, as when Nomad is not available */
export function peerIf(name: string, value: number | undefined, target?: number): Peer[] {
  return value === undefined ? [] : [{ name, value, ...(target !== undefined && { target }) }];
}
