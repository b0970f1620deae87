/** IPC messages between the benchmark and a process with etcd clients. */
import type { LoadRequest } from "./member-messages.js";

export interface EtcdLoadRequest extends LoadRequest {
  /** `host:port` of the member to write to. */
  readonly address: string;
}

export interface EtcdLoadResult {
  /** One per measured put. */
  readonly latenciesMs: readonly number[];
}
