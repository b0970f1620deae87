/** What `cluster check` concludes from its connections to the ports 80 and 443. */
import { HTTP_PORT, HTTPS_PORT } from "../../../shared/model/router.js";

export interface Connection {
  readonly address: string;
  readonly port: number;
  readonly error?: string;
}

export interface TestedNode {
  readonly name: string;
  /** The list is empty if the node could not be tested. */
  readonly connections: readonly Connection[];
  readonly routerProblem?: string | undefined;
}

export interface WebUse {
  /** The URLs of all routes. */
  readonly urls: readonly string[];
  readonly hasProxy: boolean;
}

export interface WebPortReport {
  readonly lines: readonly string[];
  readonly problems: readonly string[];
}

const SUBJECT = `ports ${HTTP_PORT} and ${HTTPS_PORT}`;

/** A closed port is a problem only if visitors need it. */
export function judgeWebPorts(nodes: readonly TestedNode[], use: WebUse): WebPortReport {
  const problems: string[] = [];
  const notes: string[] = [];
  for (const { connections, name, routerProblem } of nodes)
    for (const { address, error, port } of connections) {
      if (error === undefined) continue;
      const finding = `this machine cannot reach ${name} at ${address} on ${port}/tcp (${error})`;
      const reason = reasonToClose(port, use);
      if (reason !== undefined) notes.push(`  ${finding}: ${reason}`);
      else if (routerProblem)
        problems.push(`${finding}: its router is not ready: ${routerProblem}`);
      else problems.push(`${finding}: open the port in the firewalls of the host and its provider`);
    }
  const untested = nodes.filter(({ connections }) => connections.length === 0);
  const closed = problems.length + notes.length;
  const lines: string[] = [];
  if (untested.length < nodes.length)
    lines.push(`${SUBJECT}: ${closed === 0 ? "ok" : `${closed} closed`}`, ...notes);
  if (untested.length > 0)
    lines.push(`${SUBJECT} not tested: ${untested.map(({ name }) => name).join(", ")}`);
  return { lines, problems };
}

function reasonToClose(port: number, { hasProxy, urls }: WebUse): string | undefined {
  if (urls.length === 0) return "only routes need it";
  if (hasProxy) return "it is enough that the trusted proxies can";
  const isUnused = port === HTTPS_PORT && urls.every((url) => url.startsWith("http:"));
  return isUnused ? "only routes with HTTPS need it" : undefined;
}
