/** Changes of a namespace's nftables rules through an open `nft` process. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { NftRuleset } from "../../../worker/network/kernel/nft-ruleset.js";
import { namespacePath, Namespaces, PATH, runInside } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";

const TABLE = "add table ip t\nadd set ip t s { type ipv4_addr; }\n";

function rulesetIn(namespace: string, path = PATH): NftRuleset {
  return new NftRuleset(new Kernel({ path, namespace: namespacePath(namespace) }));
}

function elements(namespace: string): readonly string[] {
  const listing = runInside(namespace, ["nft", "list", "set", "ip", "t", "s"]);
  return listing.match(/\d+\.\d+\.\d+\.\d+/g) ?? [];
}

/** A folder with an `nft` that runs `script`; `$NFT` is the real one. */
function folderWithNft(script: string): string {
  const folder = mkdtempSync(join(tmpdir(), "skep-nft-"));
  const nft = join(folder, "nft");
  writeFileSync(nft, `#!/bin/sh\nNFT=/usr/sbin/nft\n${script}\n`);
  chmodSync(nft, 0o755);
  return folder;
}

describeWithLab("a namespace's rules", () => {
  test("are changed sequentially; a refused change has no effect", async () => {
    using spaces = new Namespaces();
    const name = spaces.add("one");
    const rules = rulesetIn(name);
    await rules.apply(TABLE);
    await rules.apply("add element ip t s { 10.0.0.1 }\n");
    const half = "add element ip t s { 10.0.0.2 }\ndelete element ip t s { 10.0.0.9 }\n";
    await expect(rules.apply(half)).rejects.toThrow(/No such file or directory/);
    await expect(rules.apply("what is this\n")).rejects.toThrow(/syntax error/);
    await rules.apply("add element ip t s { 10.0.0.3 }\n");
    expect(elements(name)).toEqual(["10.0.0.1", "10.0.0.3"]);
    rules.close();
    await rules.apply("add element ip t s { 10.0.0.4 }\n");
    expect(elements(name)).toContain("10.0.0.4");
    rules.close();
  });

  test("a long change is applied completely", async () => {
    using spaces = new Namespaces();
    const name = spaces.add("one");
    const rules = rulesetIn(name);
    const many = Array.from({ length: 1_000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`);
    await rules.apply(`${TABLE}add element ip t s { ${many.join(", ")} }\n`);
    expect(elements(name)).toHaveLength(many.length);
  });

  test.each([
    { what: "has no interactive mode", script: `[ "$1" != -i ] || exit 1; exec $NFT "$@"` },
    {
      what: "exits during a change",
      script: `[ "$1" != -i ] || [ -e "$0.once" ] || { touch "$0.once"; read -r _; exit 1; }; exec $NFT "$@"`,
    },
  ])("an nft that $what fails one change, and not the next", async ({ script }) => {
    using spaces = new Namespaces();
    const name = spaces.add("one");
    const folder = folderWithNft(script);
    const rules = rulesetIn(name, folder);
    await expect(rules.apply(TABLE)).rejects.toThrow("nft exited");
    await rules.apply(TABLE);
    expect(elements(name)).toEqual([]);
    rules.close();
    rmSync(folder, { recursive: true });
  });
});
