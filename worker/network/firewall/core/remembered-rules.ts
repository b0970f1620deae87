/** Which of Docker's rules, as skepd saw them before it stopped, still apply when it starts. */
import type { EngineRules, TableRules } from "./engine-rules.js";

export interface HostLinks {
  readonly bootId: string;
  /** The names of the engine's bridges, and of its containers' interfaces. */
  readonly links: readonly string[];
}

export interface RememberedRules extends HostLinks {
  /** The rules by table, for `iptables` and for `ip6tables`. */
  readonly programs: Readonly<Record<string, Readonly<Record<string, TableRules>>>>;
}

export interface UsableRules {
  readonly programs: ReadonlyMap<string, EngineRules>;
  /** The rules of published ports are left out, because a container has ended. */
  readonly lacksPorts: boolean;
}

const INTERFACE = / -[io] (\S+)/g;
/** Docker's rules for a published port name the address of its container. */
const OF_CONTAINER = /^-A (?:DOCKER|PREROUTING|POSTROUTING) .*(?:-j DNAT |-d \S+\/(?:32|128) )/;

export function usableRules(remembered: RememberedRules, host: HostLinks): UsableRules {
  // After a boot, Docker writes its rules itself, and may not have started yet.
  if (remembered.bootId !== host.bootId) return { programs: new Map(), lacksPorts: false };
  const gone = new Set(remembered.links.filter((name) => !host.links.includes(name)));
  // Another container may have the address of one that has ended, and must not get its port.
  const hasEnded = [...gone].some((name) => name.startsWith("veth"));
  const hasBridges = (rule: string): boolean =>
    [...rule.matchAll(INTERFACE)].every(([, name = ""]) => !gone.has(name));

  const programs = new Map<string, EngineRules>();
  let lacksPorts = false;
  for (const [program, tables] of Object.entries(remembered.programs)) {
    const usable = new Map<string, TableRules>();
    for (const [table, { chains, rules }] of Object.entries(tables)) {
      const present = rules.filter(hasBridges);
      const kept = present.filter((rule) => !hasEnded || !OF_CONTAINER.test(rule));
      lacksPorts ||= kept.length < present.length;
      usable.set(table, { chains, rules: kept });
    }
    programs.set(program, usable);
  }
  return { programs, lacksPorts };
}
