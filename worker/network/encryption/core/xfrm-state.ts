/**
 * The desired IPsec configuration of the host's kernel (XFRM): ESP in transport mode for the VXLAN
 * packets of encrypted networks, and for nothing else.
 *
 * Such packets leave from a source port of their own, by which two policies recognize them. Each
 * pair of hosts has a security association per key and direction. The outgoing policy names the one
 * to send with, so that a rotation is one change of that policy.
 */
import { type NetworkKey, sendingKey } from "../../../../shared/model/network-key.js";
import { isIpv6, type NodeNetworks, usesIpsec } from "../../../../shared/model/node-networks.js";
import { stableHash } from "../../../../shared/model/stable-hash.js";
import { ENCRYPTED_SOURCE_PORT } from "../../kernel/core/parse-overlay.js";

export interface XfrmState {
  /** Security associations: `src ADDRESS dst ADDRESS proto esp spi 0x…` to the key. */
  readonly associations: ReadonlyMap<string, string>;
  /** Selector and direction to the SPI to send with; empty: any. */
  readonly policies: ReadonlyMap<string, string>;
}

export const NO_XFRM: XfrmState = { associations: new Map(), policies: new Map() };

/** Marks our associations and policies; others are never changed. "skep" in ASCII. */
export const REQID = 0x736b6570;

/** A number, because the names of protocols depend on the host's /etc/protocols. */
export const UDP = 17;

/** RFC 4106: AES-GCM with an integrity check value of 128 bits. */
const CIPHER = '"rfc4106(gcm(aes))"';
const ICV_BITS = 128;
/** An AES-128 key and a salt of four bytes. */
export const KEY_BYTES = 20;

/** Values up to 255 are reserved (RFC 4303 section 2.1). */
const SPI_MIN = 256;
const UINT32 = 0x1_0000_0000;
/** The step is far from any usual distance between the addresses of two hosts. */
const SPI_STEP = 0x9e3779b1;

/**
 * The key of one direction between two hosts. No two senders may use the same key, because AES-GCM
 * is broken by a repeated nonce.
 */
export type DeriveKey = (key: NetworkKey, source: string, destination: string) => string;

/**
 * @param present kept while the keys are unknown: they are not on the host's disk, and arrive with
 *   the first message of a manager
 */
export function desiredXfrm(
  node: NodeNetworks,
  present: XfrmState,
  deriveKey: DeriveKey,
): XfrmState {
  const peers = encryptedPeers(node);
  if (peers === undefined) return NO_XFRM;
  const { address: own, port } = node.underlay;
  const [any, bits] = isIpv6(own) ? ["::/0", 128] : ["0.0.0.0/0", 32];
  const ports = `proto ${UDP} sport ${ENCRYPTED_SOURCE_PORT} dport ${port}`;
  const outgoing = `src ${own}/${bits} dst ${any} ${ports} dir out`;
  const incoming = `src ${any} dst ${own}/${bits} ${ports} dir in`;
  const { keys = [] } = node;
  const current = sendingKey(keys);
  if (current === undefined) {
    const policies = new Map([
      [outgoing, present.policies.get(outgoing) ?? ""],
      [incoming, ""],
    ]);
    return { associations: present.associations, policies };
  }
  const associations = new Map<string, string>();
  for (const peer of peers) {
    for (const key of keys) {
      for (const [source, destination] of [
        [own, peer],
        [peer, own],
      ] as const) {
        const id = `src ${source} dst ${destination} proto esp spi ${spiOf(source, key)}`;
        associations.set(id, deriveKey(key, source, destination));
      }
    }
  }
  const policies = new Map([
    [outgoing, spiOf(own, current)],
    [incoming, ""],
  ]);
  return { associations, policies };
}

/**
 * The other hosts on encrypted networks of this one, sorted; undefined if it is on no such network.
 */
export function encryptedPeers({ networks }: NodeNetworks): readonly string[] | undefined {
  const encrypted = networks.filter(usesIpsec);
  if (encrypted.length === 0) return undefined;
  const peers = encrypted.flatMap((network) => network.peers.map(({ underlay }) => underlay));
  return [...new Set(peers)].sort();
}

/**
 * Different for each sender and for successive keys, so that a receiver can tell its associations
 * apart by it.
 */
function spiOf(sender: string, { number }: NetworkKey): string {
  const address = isIpv6(sender)
    ? stableHash(sender).low
    : sender.split(".").reduce((value, byte) => value * 256 + Number(byte), 0);
  const spi = (address + Math.imul(number, SPI_STEP) + UINT32) % UINT32;
  return `0x${Math.max(spi, SPI_MIN).toString(16).padStart(8, "0")}`;
}

/**
 * Half of the packets that an association can send: the kernel drops what follows the last sequence
 * number, because the nonces would repeat.
 */
const SPENT_PACKETS = UINT32 / 2;

/** Whether the key that this host sends with must be replaced soon. */
export function isSpent({ policies }: XfrmState, sent: ReadonlyMap<string, number>): boolean {
  const current = [...policies.values()].find((spi) => spi !== "");
  if (current === undefined) return false;
  return [...sent].some(([id, packets]) => id.endsWith(current) && packets >= SPENT_PACKETS);
}

/** Lines for `ip -batch`. Associations contain keys: they must not be logged. */
export interface XfrmBatches {
  /** To be run before packets of a new network can be sent. */
  readonly additions: readonly string[];
  /** To be run once the devices of removed networks are gone. */
  readonly removals: readonly string[];
}

/** Idempotent: empty if both states are equal. */
export function diffXfrm(present: XfrmState, wanted: XfrmState): XfrmBatches {
  const additions: string[] = [];
  const removals: string[] = [];
  for (const [id, key] of wanted.associations) {
    const there = present.associations.get(id);
    if (there === key) continue;
    if (there !== undefined) additions.push(`xfrm state delete ${id}`);
    additions.push(
      `xfrm state add ${id} reqid ${REQID} mode transport aead ${CIPHER} 0x${key} ${ICV_BITS}`,
    );
  }
  for (const [selector, spi] of wanted.policies) {
    if (present.policies.get(selector) === spi) continue;
    const any = selector.includes("::/0") ? "::" : "0.0.0.0";
    const association = spi === "" ? "" : ` spi ${spi}`;
    additions.push(
      `xfrm policy update ${selector} tmpl src ${any} dst ${any} proto esp${association} reqid ${REQID} mode transport`,
    );
  }
  for (const selector of present.policies.keys())
    if (!wanted.policies.has(selector)) removals.push(`xfrm policy delete ${selector}`);
  for (const id of present.associations.keys())
    if (!wanted.associations.has(id)) removals.push(`xfrm state delete ${id}`);
  return { additions, removals };
}
