/** Which entries of published ports are deleted when several tasks end at once. */
import { expect, test, vi } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { ConnectionResetter } from "../../../worker/network/resets/connection-resetter.js";
import { Namespaces, PATH } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";

const STATES = {
  "10.0.0.2": "ESTABLISHED",
  "10.0.0.3": "SYN_SENT",
  "10.0.0.4": "TIME_WAIT",
  "10.0.0.22": "ESTABLISHED",
};

function published(addresses: string[]) {
  const endpoints = addresses.map((address) => ({ addresses: [address] }));
  return { networks: [{ kind: "ingress", endpoints }], ports: [{ protocol: "tcp" }] } as never;
}

describeWithLab("tasks behind a published port that end together", () => {
  test("cost a deletion only if they have open connections", async () => {
    using namespaces = new Namespaces();
    const kernel = new Kernel({ path: PATH, namespace: `/run/netns/${namespaces.add("host")}` });
    // The kernel translates addresses only in a namespace that has such a chain.
    const chain = "add table t; add chain t c { type nat hook output priority 0; }";
    await kernel.runOrThrow(["nft", chain]);
    for (const [number, [backend, state]] of Object.entries(STATES).entries()) {
      const flow = `-p tcp -s 127.0.0.91 -d 127.0.0.92 --sport ${61_000 + number} --dport 61100`;
      const entry = `${flow} --dst-nat ${backend} --state ${state} --timeout 600`;
      await kernel.runOrThrow(["conntrack", "-I", ...entry.split(" ")]);
    }
    const run = vi.spyOn(kernel, "run");
    const options = { kernel, clock: systemClock, logger: silentLogger, pids: () => new Map() };
    const resetter = new ConnectionResetter(options);

    resetter.observe(published([...Object.keys(STATES), "10.0.0.5"]));
    resetter.observe(published(["10.0.0.22"]));

    await eventuallyPasses(async () => {
      const { stdout } = await kernel.runOrThrow(["conntrack", "-L"]);
      expect(stdout).not.toMatch(/10\.0\.0\.[23] /);
      expect(stdout).toContain("10.0.0.22 ");
    });
    const deletions = run.mock.calls.filter(([argv]) => argv.includes("-D"));
    expect(deletions.map(([argv]) => argv.at(-1))).toEqual(["10.0.0.2", "10.0.0.3"]);
  });
});
