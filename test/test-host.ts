/**
 * Hosts in the process of a test, on loopback, with plain processes as tasks. All are closed and
 * their folders removed when the test has finished.
 */
// A host loads these late. Compiling them takes seconds, which must not count as a test's waiting.
import "../node/cluster-node.js";
import "../node/lifecycle/create-cluster.js";
import "../node/lifecycle/join-cluster.js";
import "../node/as-manager/local-manager.js";

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import { FEATURES } from "../node/features.js";
import { NodeLifecycle, type NodeLifecycleOptions } from "../node/lifecycle/node-lifecycle.js";
import { systemRandom } from "../shared/ports/system-random.js";
import { testLogger } from "./setup/bug-watch.js";
import { patientClock } from "./setup/patient-clock.js";

/** A new folder, removed after the test. */
export async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "skep-host-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

export function createHost(
  dataDir: string,
  options: Partial<NodeLifecycleOptions> = {},
): NodeLifecycle {
  const host = new NodeLifecycle({
    features: FEATURES,
    dataDir,
    hostname: "host1",
    engine: "process",
    engineSocket: "",
    socketPath: "",
    programPath: "",
    network: { kind: "unavailable", reason: "a test" },
    listen: { host: "127.0.0.1", port: 0 },
    advertise: undefined,
    managers: [],
    clock: patientClock,
    random: systemRandom(),
    answerRequest: () => Promise.reject(new Error("no API here")),
    logger: testLogger,
    onFatal: (error) => {
      throw error;
    },
    ...options,
  });
  onTestFinished(() => host.close());
  return host;
}

/** What a host needs to join the cluster of `manager`. */
export function joinRequest(
  manager: NodeLifecycle,
  role: "worker" | "manager" = "worker",
): { readonly RemoteAddrs: string[]; readonly JoinToken: string } {
  const cluster = manager.node?.manager?.store.committed.cluster();
  return {
    RemoteAddrs: manager.status().managers.map(({ address }) => address),
    JoinToken: cluster?.joinTokens[role] ?? "",
  };
}
