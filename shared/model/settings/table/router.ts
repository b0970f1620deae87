/** The settings of the routers. */
import ipaddr from "ipaddr.js";

import { HOUR_MS } from "../../../core/time.js";
import type { SwarmSpec } from "../../../docker-api/swarm-spec.js";
import { DEFAULT_LEGO_IMAGE } from "../../dns-challenge.js";
import { DEFAULT_FLOATING_IMAGE } from "../../floating-address.js";
import { canonicalHost } from "../../host-name.js";
import { parseImageReference } from "../../image-reference.js";
import { isHostAddress } from "../../ip-address.js";
import { DEFAULT_ROUTER_IMAGE } from "../../router.js";
import { givenText, group } from "../setting.js";
import { anyText, checked, durationUpTo, lines, oneOf, type Syntax } from "../syntax.js";

const IMAGE = named("the name of an image", (text) => !("reason" in parseImageReference(text)));

const EMAIL = named("an email address", (text) => /^[^\s@,]+@[^\s@,]+\.[^\s@,]+$/.test(text));

const HTTPS_URL: Syntax<string> = {
  ...named("an HTTPS URL", (text) => text.startsWith("https://")),
  notation: "url",
};

/** Accepts a range only in the strict forms that Caddy reads. */
export const ADDRESS_RANGE = named(
  "a range of addresses, such as 10.0.0.0/16 or 192.0.2.1/32",
  (text) => {
    const match =
      /^(?:(?:[\da-f]{0,4}:)+[\da-f]{0,4}|(?:[\da-f]{0,4}:)*([\d.]+))\/(?:0|[1-9]\d*)$/i.exec(text);
    if (match === null || !ipaddr.isValidCIDR(text)) return false;
    return match[1] === undefined || ipaddr.IPv4.isValidFourPartDecimal(match[1]);
  },
);

const HOST_ADDRESS = named(
  "a unicast address without a prefix length, such as 10.0.0.50",
  isHostAddress,
);

/** The provider `manual` is refused, because it waits for a person. */
const DNS_PROVIDER = named(
  "the code of an automatic DNS provider of lego, such as cloudflare",
  (text) => /^[a-z\d][a-z\d-]*$/.test(text) && text !== "manual",
);

const DOMAIN = named("a domain without a wildcard, such as example.com", (text) =>
  /^[a-z\d-]+(?:\.[a-z\d-]+)*$/.test(canonicalHost(text)),
);

const RESOLVER = named("an IP address with an optional port, such as 192.0.2.1:53", (text) => {
  const [, v4, v6 = text, port = "53"] = /^(?:([\d.]+)|\[(.+)\]):([1-9]\d*)$/.exec(text) ?? [];
  return (
    (ipaddr.IPv4.isValidFourPartDecimal(v4 ?? text) || ipaddr.IPv6.isValid(v6)) &&
    Number(port) < 2 ** 16
  );
});

export const ROUTER = group(
  {
    title: "Routers",
    page: "guides/https.md",
    place: "cluster",
    labelPrefix: "skep.router",
    flagPrefix: "",
    unknown: "refused",
    emptyIsAbsent: true,
  },
  {
    image: {
      summary: "Image with Caddy",
      syntax: IMAGE,
      default: DEFAULT_ROUTER_IMAGE,
      role: "admin",
    },
    constraints: {
      summary: "Run routers only on the nodes that match this constraint",
      syntax: lines(anyText("a placement constraint")),
      default: "",
      role: "admin",
      flag: "constraint",
    },
    trustedProxies: {
      summary: "Believe the load balancers of this range about clients' addresses",
      syntax: lines(ADDRESS_RANGE),
      default: "",
      role: "admin",
      flag: "trusted-proxy",
    },
    floatingAddresses: {
      summary: "Keep this address on one host with a healthy router",
      syntax: lines(HOST_ADDRESS),
      default: "",
      role: "admin",
      flag: "floating-address",
    },
    floatingImage: {
      summary: "Image with keepalived, for floating IP addresses",
      syntax: IMAGE,
      default: DEFAULT_FLOATING_IMAGE,
      role: "admin",
    },
    drainDelay: {
      summary: "Time for which a router is unhealthy, and still serves, before it stops",
      syntax: { ...durationUpTo(HOUR_MS, "a duration from 1s to 1h"), notation: "duration" },
      default: "20s",
      role: "admin",
    },
    accessLog: {
      summary: "Write each request to the log of the service skep-router",
      syntax: oneOf("on", "off"),
      default: "off",
      role: "admin",
    },
    acmeDirectory: {
      summary: "URL of the ACME directory",
      syntax: HTTPS_URL,
      default: "https://acme-v02.api.letsencrypt.org/directory",
      role: "admin",
    },
    acmeEmail: {
      summary: "Contact of the ACME account",
      syntax: EMAIL,
      default: "",
      role: "admin",
    },
    acmeRoots: {
      summary: "PEM file with further roots to trust for the directory",
      syntax: { ...anyText("certificates as PEM"), notation: "certificates" },
      default: "",
      role: "admin",
    },
    acmeBinding: {
      summary: "Secret with KEY-ID:HMAC-KEY, for external account binding",
      syntax: { ...anyText("the name of a secret"), notation: "secret" },
      default: "",
      role: "admin",
    },
    acmeDns: {
      summary: "DNS provider of lego, for wildcards and other DNS challenges",
      syntax: DNS_PROVIDER,
      default: "",
      role: "admin",
    },
    acmeDnsCredentials: {
      summary: "Secret with the DNS provider's variables, as lines of NAME=value",
      syntax: { ...anyText("the name of a secret"), notation: "secret" },
      default: "",
      role: "admin",
    },
    acmeDnsDomains: {
      summary: "Use DNS challenges for this domain and all names below it",
      syntax: lines(DOMAIN),
      default: "",
      role: "admin",
      flag: "acme-dns-domain",
    },
    acmeDnsResolvers: {
      summary: "Let lego ask this resolver instead of the host's",
      syntax: lines(RESOLVER),
      default: "",
      role: "admin",
      flag: "acme-dns-resolver",
    },
    acmeDnsCheck: {
      summary: "Wait until the zone's name servers have the TXT record",
      syntax: oneOf("on", "off"),
      default: "on",
      role: "admin",
    },
    acmeDnsImage: {
      summary: "Image with lego 4 and a shell",
      syntax: IMAGE,
      default: DEFAULT_LEGO_IMAGE,
      role: "admin",
    },
    acmeCheck: {
      summary: "Test that a name points to the cluster before an order",
      syntax: oneOf("on", "off"),
      default: "on",
      role: "admin",
    },
  },
);

function named(expected: string, accepts: (text: string) => boolean): Syntax<string> {
  return checked(expected, (text) => (accepts(text) ? undefined : `${text} is not ${expected}`));
}

export const ROUTER_LABELS = ROUTER.labels;

/** The default of the image differs between clusters: see `chosenRouterImage`. */
export type RouterSettings = Omit<ReturnType<typeof ROUTER.read>, "image">;

export function routerSettings({ Labels }: Pick<SwarmSpec, "Labels"> = {}): RouterSettings {
  return ROUTER.read(Labels);
}

/** Returns undefined if the routers have the cluster's default image, which the managers know. */
export function chosenRouterImage({ Labels }: Pick<SwarmSpec, "Labels"> = {}): string | undefined {
  return givenText(ROUTER.rows.image, Labels?.[ROUTER_LABELS.image]);
}
