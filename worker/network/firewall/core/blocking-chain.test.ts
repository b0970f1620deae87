import { expect, test } from "vitest";

import { blockingChain, foreignTables } from "./blocking-chain.js";

const REJECT = "reject with icmpx admin-prohibited";

function listing(policy: string, rules: readonly string[]): string {
  const chains = {
    input: ["type filter hook input priority filter; policy drop;"],
    empty: [],
    forward: [`type filter hook forward priority filter; policy ${policy};`, ...rules],
    trusted: ["accept"],
    public: ["jump empty", REJECT],
  };
  const lines = Object.entries(chains).flatMap(([name, body]) => [
    `\tchain ${name} {`,
    ...body.map((line) => `\t\t${line}`),
    "\t}",
  ]);
  return ["table inet filter {", ...lines, "}"].join("\n");
}

test.each([
  ["drop", []],
  ["drop", ["ct state established,related accept", 'iifname "docker0" accept']],
  ["accept", ["ct status dnat accept", 'iifname "lo" accept', "goto public", REJECT]],
])("the policy %s with %j blocks tasks", (policy, rules) => {
  expect(blockingChain(listing(policy, rules), "unfiltered")).toBe("forward");
});

test.each([
  ["accept", []],
  ["accept", ['iifname "eth0" drop']],
  ["drop", ['iifname "skep*" accept']],
  ["drop", ['iifname != "eth0" accept']],
  ["drop", ["ip saddr 10.0.0.0/8 accept"]],
  ["drop", ["ct state established,new accept"]],
  ["drop", ["iifname vmap @zones"]],
  ["accept", ['iifname "skep4097" goto trusted', "goto public", REJECT]],
])("the policy %s with %j may accept them", (policy, rules) => {
  expect(blockingChain(listing(policy, rules), "filtered")).toBeUndefined();
});

test("a way to the outside is enough only if the traffic between tasks is not filtered", () => {
  const outsideOnly = listing("accept", ['oifname "eth0" accept', REJECT]);
  expect(blockingChain(outsideOnly, "filtered")).toBe("forward");
  expect(blockingChain(outsideOnly, "unfiltered")).toBeUndefined();
});

test("only the tables of others for IPv4 are read", () => {
  const tables = ["ip filter", "ip skep", "ip docker-bridges", "ip6 own", "ip own", "inet filter"];
  const listed = tables.map((table) => `table ${table}\n`).join("");
  expect(foreignTables(listed)).toEqual(["ip own", "inet filter"]);
});
