/** Parses the output of `ip xfrm`, which has no JSON. Only what carries our `reqid` is included. */
import { REQID, UDP, type XfrmState } from "./xfrm-state.js";

const ASSOCIATION = /^src (?<source>\S+) dst (?<destination>\S+)\s+proto esp spi (?<spi>\S+) /;
const SENT = /\boseq (?<sent>0x[0-9a-f]+)/;
const PACKETS = /lifetime current:\s+\d+\(bytes\), (?<packets>\d+)\(packets\)/;
const KEY = /\n\s+aead \S+ 0x(?<key>[0-9a-f]+) /;
const POLICY =
  /^(?<ends>src \S+ dst \S+) proto (?:udp|17) (?<ports>sport \d+ dport \d+)\s+dir (?<dir>\w+)/;
const TEMPLATE = /\n\s+proto esp (?:spi (?<spi>\S+) )?reqid/;
const OURS = new RegExp(`\\breqid ${REQID}\\b`);

export interface PresentXfrm extends XfrmState {
  /** The last sequence number sent with each association. */
  readonly sent: ReadonlyMap<string, number>;
}

/**
 * @param states output of `ip xfrm state list`
 * @param policies output of `ip xfrm policy list`
 */
export function parseXfrm(states: string, policies: string): PresentXfrm {
  const present = {
    associations: new Map<string, string>(),
    sent: new Map<string, number>(),
    policies: new Map<string, string>(),
  };
  for (const text of entriesOf(states)) {
    const { source, destination, spi } = ASSOCIATION.exec(text)?.groups ?? {};
    if (source === undefined) continue;
    const id = `src ${source} dst ${destination} proto esp spi ${spi}`;
    present.associations.set(id, KEY.exec(text)?.groups?.["key"] ?? "");
    present.sent.set(id, Number(SENT.exec(text)?.groups?.["sent"] ?? 0));
  }
  for (const text of entriesOf(policies)) {
    const { ends, ports, dir } = POLICY.exec(text)?.groups ?? {};
    if (ends === undefined) continue;
    const selector = `${ends} proto ${UDP} ${ports} dir ${dir}`;
    present.policies.set(selector, TEMPLATE.exec(text)?.groups?.["spi"] ?? "");
  }
  return present;
}

/**
 * Counts the packets that have arrived from each peer, and were authentic.
 * @param states output of `ip -statistics xfrm state list`
 */
export function parseReceived(states: string, ownAddress: string): ReadonlyMap<string, number> {
  const received = new Map<string, number>();
  for (const text of entriesOf(states)) {
    const { source, destination } = ASSOCIATION.exec(text)?.groups ?? {};
    if (source === undefined || destination !== ownAddress) continue;
    const packets = Number(PACKETS.exec(text)?.groups?.["packets"] ?? 0);
    received.set(source, (received.get(source) ?? 0) + packets);
  }
  return received;
}

/** Each entry begins with a line that is not indented. */
function entriesOf(text: string): readonly string[] {
  return text.split(/\n(?=\S)/).filter((entry) => OURS.test(entry));
}
