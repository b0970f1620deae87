/** The rules that reach a task's namespace through netlink, with `nft` as the judge. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { digestTable } from "../../../worker/network/kernel/core/table-changes.js";
import { NftTableReconciler } from "../../../worker/network/kernel/nft-table-reconciler.js";
import { TaskRuleset } from "../../../worker/network/netlink/task-ruleset.js";
import { vipTable } from "../../../worker/network/vip/core/vip-rules.js";
import { namespacePath, Namespaces, runInside } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";

const SERVICES = [
  { vips: ["10.0.0.2", "fd00::2"], backends: ["10.0.0.8", "10.0.0.9", "fd00::8", "fd00::9"] },
  { vips: ["10.0.0.3", "fd00::3"], backends: [] },
];

/** As release 0.4.0 wrote it. */
function written(family: "ip" | "ip6"): string {
  const [type, net] = family === "ip" ? ["ipv4_addr", "10.0.0."] : ["ipv6_addr", "fd00::"];
  return `table ${family} skep_vip {
    map services { type ${type} : verdict; elements = { ${net}2 : goto n2 }; }
    set refused { type ${type}; elements = { ${net}3 }; }
    map b2 { type ${type} . mark : ${type}; elements = { ${net}2 . 0 : ${net}8, ${net}2 . 1 : ${net}9 }; }
    chain output { type nat hook output priority -100; ${family} daddr vmap @services; }
    chain refuse {
      type filter hook output priority 0;
      ct state new ${family} daddr @refused meta l4proto tcp reject with tcp reset
      ct state new ${family} daddr @refused reject
    }
    chain n2 { ct mark set numgen random mod 2 dnat to ${family} daddr . ct mark map @b2; }
  }`;
}

function listed(namespace: string): string {
  return runInside(namespace, ["nft", "list", "ruleset"]).replaceAll(/ comment "\w+"/g, "");
}

describeWithLab("the rules of a task", () => {
  test.each(["ip", "ip6"] as const)("for %s equal nft's, and take their place", async (family) => {
    using spaces = new Namespaces();
    const [ours, nfts] = [spaces.add("ours"), spaces.add("nfts")];
    runInside(nfts, ["nft", written(family)]);
    const expected = listed(nfts);
    for (const namespace of [ours, nfts]) {
      using rules = await TaskRuleset.open(namespacePath(namespace));
      const [reconciler, table] = [new NftTableReconciler(rules), vipTable(family, SERVICES)];
      await reconciler.apply(table);
      expect(listed(namespace)).toBe(expected);
      expect(await reconciler.repair(table)).toEqual([]);
    }
  });

  test("go from any services to any others, and no own change looks foreign", async () => {
    using spaces = new Namespaces();
    using rules = await TaskRuleset.open(namespacePath(spaces.add("task")));
    const reconciler = new NftTableReconciler(rules);
    const services = fc.array(fc.uniqueArray(fc.integer({ min: 1, max: 6 })), { maxLength: 4 });
    const property = fc.property(services, async (all) => {
      const state = all.map((backends, at) => ({
        vips: [`10.0.0.${at}`],
        backends: backends.map((one) => `10.0.1.${one}`),
      }));
      const table = vipTable("ip", state);
      await reconciler.apply(table);
      expect(await rules.read(table)).toEqual(digestTable(table));
      expect(await rules.takeForeignChange()).toBe(false);
    });
    await fc.assert(property, { numRuns: 50 });
  });

  test("hold 20,000 backends, and outlast a transaction with as many errors", async () => {
    using spaces = new Namespaces();
    const name = spaces.add("task");
    using rules = await TaskRuleset.open(namespacePath(name));
    const reconciler = new NftTableReconciler(rules);
    const tableOf = (net: string): ReturnType<typeof vipTable> =>
      vipTable(
        "ip6",
        Array.from({ length: 2_000 }, (_, at) => ({
          vips: [`fd00::${at + 1}`],
          backends: Array.from({ length: 10 }, (__, one) => `${net}::${at + 1}:${one + 1}`),
        })),
      );
    await reconciler.apply(tableOf("fd01"));
    runInside(name, ["nft", "flush", "ruleset"]);
    const table = tableOf("fd02");
    await reconciler.apply(table);
    expect(await reconciler.repair(table)).toEqual([]);
  });

  test.each([
    ["flush chain ip skep_vip n2", "add rule ip skep_vip n2"],
    ["insert rule ip skep_vip output tcp dport { 1, 2 } drop", "flush chain ip skep_vip output"],
    ["delete element ip skep_vip b2 { 10.0.0.2 . 1 }", "add element ip skep_vip b2"],
    ["add element ip skep_vip services { 10.0.0.7 : drop }", "delete element ip skep_vip services"],
    ["add set ip skep_vip s { type mark; elements = { 1 }; }", "delete set ip skep_vip s"],
    ["add table ip other; add chain ip other n2", undefined],
  ])("notice `nft %s`, and are repaired", async (damage, repair) => {
    using spaces = new Namespaces();
    const name = spaces.add("task");
    using rules = await TaskRuleset.open(namespacePath(name));
    const [reconciler, table] = [new NftTableReconciler(rules), vipTable("ip", SERVICES)];
    await reconciler.apply(table);
    runInside(name, ["nft", damage]);
    expect(await rules.takeForeignChange()).toBe(true);
    expect((await reconciler.repair(table))[0]).toBe(repair);
    expect(await rules.read(table)).toEqual(digestTable(table));
    expect(await rules.takeForeignChange()).toBe(false);
  });
});
