/** What `skep cluster` finds on a fresh Debian. */
import { type HostFacts, parseFacts } from "../../cli/cluster/core/host-facts.js";

const FRESH = {
  time: "0",
  machine: "x86_64",
  system: "Debian GNU/Linux 12 (bookworm)",
  glibc: "glibc 2.36",
  apt: "yes",
  systemd: "yes",
  writable: "yes",
  free: "20000000",
  memory: "980000",
  docker: "missing",
  skep: "missing",
};

/** @param untilMs how long the host has taken to answer */
export function sampleFacts(hostname: string, changes: object = {}, untilMs = 0): HostFacts {
  return parseFacts(`admin@${hostname}`, inspectionOutput(hostname, changes), {
    fromMs: 0,
    untilMs,
  });
}

export function inspectionOutput(hostname: string, changes: object): string {
  const lines = Object.entries({ ...FRESH, hostname, ...changes }).map((pair) => pair.join("="));
  return lines.join("\n");
}
