/** The settings of published ports. */
import ipaddr from "ipaddr.js";

import { portKey } from "../../port-key.js";
import { PORT_PROTOCOLS } from "../../task.js";
import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

const PROTOCOL = `(?:/(?<protocol>${PORT_PROTOCOLS.join("|")}))?`;
const PORT = new RegExp(`^(?<port>\\d{1,5})${PROTOCOL}$`);
const ADDRESS_AND_PORT = new RegExp(
  `^(?:\\[(?<ipv6>[\\da-fA-F:.]{2,45})\\]|(?<ipv4>[\\d.]{7,15})):(?<port>:?\\d{1,5})${PROTOCOL}$`,
);

/** The ports as `80/tcp`. */
const PORTS: Syntax<ReadonlySet<string> | "all"> = {
  expected: 'a list of published ports such as 8080,53/udp, or "all"',
  parse(text) {
    if (text.trim() === "all") return "all";
    const ports = new Set<string>();
    for (const word of text.split(",")) {
      const { port, protocol = "tcp" } = PORT.exec(word.trim())?.groups ?? {};
      if (port === undefined) return undefined;
      ports.add(portKey(Number(port), protocol));
    }
    return ports;
  },
};

export interface BoundPort {
  readonly word: string;
  /** `80/tcp`, or `:80/tcp` for a port without a number, by its target. */
  readonly key: string;
  readonly address: string;
}

/** An invalid entry does not undo the others, whose ports would then be open. */
const BOUND_PORTS: Syntax<readonly BoundPort[]> = {
  expected: "a list of addresses with ports, such as 127.0.0.1:5432,10.0.0.5:53/udp",
  parse: (text) =>
    text
      .split(",")
      .map(parseBoundPort)
      .filter((port) => port !== undefined),
  problem: (text) =>
    text.split(",").every(parseBoundPort) ? undefined : `must be ${BOUND_PORTS.expected}`,
};

export const PUBLISH = group(
  {
    title: "Published ports",
    page: "reference/network-details.md",
    place: "service",
    labelPrefix: "skep.publish",
    unknown: "ignored",
  },
  {
    address: {
      summary: "Answer only on these addresses of the hosts",
      syntax: BOUND_PORTS,
      role: "operator",
    },
    local: { summary: "Preserve the addresses of clients", syntax: PORTS, role: "operator" },
  },
);

function parseBoundPort(word: string): BoundPort | undefined {
  const {
    ipv4,
    ipv6 = "",
    port,
    protocol = "tcp",
  } = ADDRESS_AND_PORT.exec(word.trim())?.groups ?? {};
  if (port === undefined) return undefined;
  const isValid = ipv4 ? ipaddr.IPv4.isValidFourPartDecimal(ipv4) : ipaddr.IPv6.isValid(ipv6);
  return isValid ? { word, key: `${port}/${protocol}`, address: ipv4 ?? ipv6 } : undefined;
}
