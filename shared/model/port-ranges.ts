/** Formats published ports like Docker's tables, with consecutive ports as ranges. */
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { BoundPorts } from "./bound-ports.js";
import type { HostPortConfig } from "./revision.js";

interface PortRange {
  readonly address: string;
  readonly protocol: string;
  readonly published: { readonly first: number; readonly last: number };
  readonly target: { readonly first: number; readonly last: number };
}

/** `*:80-81->8080-8081/tcp, *:53->53/udp`: the ports published in ingress mode. */
export function publishedPorts(ports: readonly EndpointPortConfig[], bound?: BoundPorts): string {
  const inMesh = ports.filter(({ PublishMode: mode }) => mode === undefined || mode === "ingress");
  return portRanges(inMesh, bound).join(", ");
}

/** `*:80-81->8080-8081/tcp` for each range, whatever the mode of its ports. */
export function portRanges(ports: readonly EndpointPortConfig[], bound?: BoundPorts): string[] {
  const sorted = ports
    .flatMap((port) => (bound?.(port) ?? ["*"]).map((address) => toRange(port, address)))
    .toSorted(
      (a, b) => a.protocol.localeCompare(b.protocol) || a.published.first - b.published.first,
    );
  const ranges: PortRange[] = [];
  for (const port of sorted) {
    const last = ranges.at(-1);
    if (last !== undefined && continues(last, port)) ranges.splice(-1, 1, extended(last, port));
    else ranges.push(port);
  }
  return ranges.map(shown);
}

/** `*:8080->80/tcp`: the host ports of a single task. */
export function hostPorts(ports: readonly HostPortConfig[]): string {
  return ports
    .flatMap((port) =>
      (port.HostAddresses ?? ["*"]).map((address) => shown(toRange(port, address))),
    )
    .join(",");
}

function toRange(port: EndpointPortConfig, address: string): PortRange {
  const published = port.PublishedPort ?? 0;
  const target = port.TargetPort ?? 0;
  return {
    address: address.includes(":") ? `[${address}]` : address,
    protocol: port.Protocol ?? "tcp",
    published: { first: published, last: published },
    target: { first: target, last: target },
  };
}

/** A range maps all ports to one target (`80-81->80`) or each port to its own (`80-81->80-81`). */
function continues(range: PortRange, port: PortRange): boolean {
  if (range.protocol !== port.protocol || range.address !== port.address) return false;
  if (port.published.first - range.published.last > 1) return false;
  const step = port.target.first - range.target.last;
  const manyTargets = range.target.last > range.target.first;
  const oneTarget = range.published.last > range.published.first && !manyTargets;
  if (manyTargets) return step === 1;
  return oneTarget ? step === 0 : step === 0 || step === 1;
}

function extended(range: PortRange, port: PortRange): PortRange {
  return {
    ...range,
    published: { first: range.published.first, last: port.published.last },
    target: { first: range.target.first, last: port.target.last },
  };
}

function shown({ address, protocol, published, target }: PortRange): string {
  return `${address}:${span(published)}->${span(target)}/${protocol}`;
}

function span({ first, last }: { readonly first: number; readonly last: number }): string {
  return last > first ? `${first}-${last}` : String(first);
}
