/** Tests each port of a cluster between all pairs of hosts, with a probe that runs on each of them. */
import { randomBytes } from "node:crypto";
import { posix } from "node:path";
import { createInterface } from "node:readline";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { isEngineInterface } from "../../shared/model/interface-names.js";
import { candidateAddresses, ESP, evaluateProbes } from "./core/reachability.js";
import { execRuntime } from "./host-scripts.js";
import type { Listen, Listening, Send } from "./port-probe-main.js";
import type { SshHost } from "./ssh-host.js";

export interface ProbeTarget {
  readonly ssh: Pick<SshHost, "label" | "start">;
  /** The path of the Node.js of a package, which is installed or unpacked. */
  readonly runtime: string;
  /** The host's address in the cluster, if the host is a member. */
  readonly memberAddress: string | undefined;
}

export interface PortCheck {
  /** The bundled code of the probe. */
  readonly probe: string;
  readonly controlPort: number;
  readonly dataPort: number;
  readonly needsEsp: boolean;
  /** The interface or the subnet from which new hosts get their address. */
  readonly advertise?: string | undefined;
}

export interface PortResult {
  /** The address of each host. */
  readonly addresses: readonly string[];
  readonly problems: readonly string[];
}

/** @throws FailedPreconditionError if a probe has failed */
export async function checkPorts(
  targets: readonly ProbeTarget[],
  { advertise, controlPort: tcpPort, dataPort, needsEsp, probe }: PortCheck,
): Promise<PortResult> {
  const probes = targets.map((target) => startProbe(target, probe));
  const askAll = <T>(request: (index: number) => unknown): Promise<T[]> =>
    Promise.all(probes.map(({ ask }, index) => ask(request(index)) as Promise<T>));
  const udpPorts = [tcpPort, dataPort];
  const test = { token: randomBytes(4).toString("hex"), hosts: targets.length, tcpPort, udpPorts };
  try {
    const listening = await askAll<Listening>((index): Listen => ({
      ...test,
      index,
      memberAddress: targets[index]?.memberAddress,
      espBundle: needsEsp ? bundleBeside(targets[index]?.runtime ?? "") : undefined,
    }));
    const hosts = targets.map((target, at) => describe(target, listening[at], advertise));
    const unfit = hosts.flatMap(({ problems }) => problems);
    if (unfit.length > 0) return { addresses: [], problems: unfit };
    const all = hosts.flatMap(({ candidates, isMember }, to) =>
      candidates.map((address) => ({ to, address, isMember })),
    );
    const targetsOf = (from: number): Send => all.filter(({ to }) => to !== from);
    const connected = await askAll<boolean[]>(targetsOf);
    const received = await askAll<string[]>(() => "report");
    const ports = [`${tcpPort}/tcp`, ...udpPorts.map((port) => `${port}/udp`)];
    if (needsEsp) ports.push(ESP);
    return evaluateProbes(hosts, ports, ({ address, from, port, to }) => {
      if (port === ESP) {
        const isTested = listening[from]?.testsEsp === true && listening[to]?.testsEsp === true;
        return !isTested || received[to]?.includes(`${from} ${address} esp`) === true;
      }
      if (port.endsWith("udp"))
        return received[to]?.includes(`${from} ${address} ${port}`) === true;
      const at = targetsOf(from).findIndex(
        (target) => target.to === to && target.address === address,
      );
      return connected[from]?.[at] === true;
    });
  } finally {
    // The ports must be free before a daemon opens them.
    await Promise.all(probes.map(({ end }) => end()));
  }
}

function bundleBeside(runtime: string): string {
  return posix.join(posix.dirname(runtime), "dist/bundle");
}

function describe(
  { memberAddress, ssh: { label } }: ProbeTarget,
  { addresses, inUse }: Omit<Listening, "testsEsp"> = { addresses: [], inUse: [] },
  advertise: string | undefined,
): { label: string; isMember: boolean; candidates: string[]; problems: string[] } {
  if (memberAddress !== undefined)
    return { label, isMember: true, candidates: [memberAddress], problems: [] };
  const own = addresses.filter(({ name }) => !isEngineInterface(name));
  const candidates = candidateAddresses(own, advertise);
  const problems = inUse.map(
    (port) =>
      `${label} has a program that uses ${port}: stop it (ss --listening --processes --tcp --udp --numeric names it)`,
  );
  if (candidates.length === 0) {
    const present = own.map(({ address, name }) => `${address} on ${name}`).join(", ");
    problems.push(
      advertise === undefined
        ? `${label} has no IPv4 address: form this cluster by hand, with \`skep swarm init\` and \`skep swarm join\``
        : `${label} has no address that fits --advertise-addr ${advertise}: it has ${present}`,
    );
  }
  return { label, isMember: false, candidates, problems };
}

function startProbe(
  { runtime, ssh }: ProbeTarget,
  code: string,
): { ask: (request: unknown) => Promise<unknown>; end: () => Promise<unknown> } {
  const quoted = `'${code.replaceAll("'", `'\\''`)}'`;
  const { child, failure } = ssh.start(
    `${execRuntime(runtime)} --input-type=commonjs --eval ${quoted}`,
  );
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async ask(request) {
      child.stdin.write(`${JSON.stringify(request)}\n`);
      const next = await lines.next();
      if (next.done !== true) return JSON.parse(next.value) as unknown;
      const reason = (await failure)?.match(/^\w*Error: .*/m)?.[0] ?? (await failure) ?? "";
      throw new FailedPreconditionError(`cannot test the ports of ${ssh.label}: ${reason}`);
    },
    end() {
      child.stdin.end();
      return failure;
    },
  };
}
