/**
 * Writes services to one API, and prints the writes per second. Each of its writers creates a service without
 * replicas, reads it, and updates it. It runs on the leader's host, because Nomad's API has no unix socket.
 *
 * Usage: `load-main swarm SOCKET` or `load-main nomad HOST:PORT`
 */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import { EngineCalls } from "../engine-calls.js";
import { jobOf } from "../nomad/job.js";
import { runLoad } from "../raft/load.js";

const LOAD = { inFlight: 64, warmUpMs: 5_000, durationMs: 10_000 };
const WRITES_PER_CYCLE = 2;

const [kind, address = ""] = process.argv.slice(2);
const api = new EngineCalls(kind === "nomad" ? parseHostPort(address) : address);
const cycle = kind === "nomad" ? writeJob : writeService;
let created = 0;
const { perSecond } = await runLoad(LOAD, () => cycle(`service-${created++}`));
console.log(perSecond * WRITES_PER_CYCLE);
api.close();

async function writeService(name: string): Promise<void> {
  const { ID } = await api.call<{ ID: string }>("POST", "/services/create", specOf(name, "a"));
  for (;;) {
    const { Version } = await api.call<Service>("GET", `/services/${ID}`);
    try {
      await api.call("POST", `/services/${ID}/update?version=${Version.Index}`, specOf(name, "b"));
      return;
    } catch (error) {
      // A manager has changed the service meanwhile.
      if (!String(error).includes("out of sequence")) throw error;
    }
  }
}

async function writeJob(name: string): Promise<void> {
  await api.call("POST", "/v1/jobs", { Job: jobOf(specOf(name, "a")) });
  const { JobModifyIndex } = await api.call<{ JobModifyIndex: number }>("GET", `/v1/job/${name}`);
  await api.call("POST", "/v1/jobs", {
    Job: jobOf(specOf(name, "b")),
    EnforceIndex: true,
    JobModifyIndex,
  });
}

function specOf(Name: string, edition: string): ServiceSpec {
  return {
    Name,
    TaskTemplate: { ContainerSpec: { Image: "none", Command: ["true"], Labels: { edition } } },
    Mode: { Replicated: { Replicas: 0 } },
  };
}
