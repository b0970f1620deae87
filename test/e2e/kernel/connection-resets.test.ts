/** Which entries of published ports are deleted when tasks end. */
import { expect, test, vi } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { ConnectionResetter } from "../../../worker/network/resets/connection-resetter.js";
import { Namespaces, PATH } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";

const REMAINING = "10.0.0.22";
const ENTRIES = [
  { backend: "10.0.0.2", state: "ESTABLISHED" },
  { backend: "10.0.0.2", state: "LAST_ACK" },
  { backend: "10.0.0.2", state: "TIME_WAIT" },
  { backend: "10.0.0.2", state: "CLOSE" },
  { backend: "10.0.0.3", state: "SYN_SENT" },
  { backend: "10.0.0.4", state: "TIME_WAIT" },
  { backend: REMAINING, state: "ESTABLISHED" },
];

function published(addresses: string[]) {
  const endpoints = addresses.map((address) => ({ addresses: [address] }));
  return { networks: [{ kind: "ingress", endpoints }], ports: [{ protocol: "tcp" }] } as never;
}

describeWithLab("tasks behind a published port that end", () => {
  // A client may reuse the port of a closed connection at any time, and its new entry would be deleted instead.
  test("lose the entries of their connections, except for the closed ones", async () => {
    using namespaces = new Namespaces();
    const kernel = new Kernel({ path: PATH, namespace: `/run/netns/${namespaces.add("host")}` });
    // The kernel translates addresses only in a namespace that has such a chain.
    const chain = "add table t; add chain t c { type nat hook output priority 0; }";
    await kernel.runOrThrow(["nft", chain]);
    for (const [number, { backend, state }] of ENTRIES.entries()) {
      const flow = `-p tcp -s 127.0.0.91 -d 127.0.0.92 --sport ${61_000 + number} --dport 61100`;
      const entry = `${flow} --dst-nat ${backend} --state ${state} --timeout 600`;
      await kernel.runOrThrow(["conntrack", "-I", ...entry.split(" ")]);
    }
    const run = vi.spyOn(kernel, "run");
    const options = { kernel, clock: systemClock, logger: silentLogger, pids: () => new Map() };
    const resetter = new ConnectionResetter(options);

    resetter.observe(published(["10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.5", REMAINING]));
    resetter.observe(published([REMAINING]));

    const entries = async () => {
      const { stdout } = await kernel.runOrThrow(["conntrack", "-L"]);
      const matches = [...stdout.matchAll(/ ([A-Z_]+) src=.* src=(\S+)/g)];
      return matches.map(([, state, backend]) => `${backend} ${state}`).toSorted();
    };
    await eventuallyPasses(async () => {
      expect(await entries()).toEqual([
        "10.0.0.2 CLOSE",
        "10.0.0.2 TIME_WAIT",
        `${REMAINING} ESTABLISHED`,
        "10.0.0.4 TIME_WAIT",
      ]);
    });
    // A task without open connections costs no deletion.
    const deletions = run.mock.calls.filter(([argv]) => argv.includes("-D"));
    const backends = new Set(deletions.map(([argv]) => argv.at(-1)));
    expect(backends).toEqual(new Set(["10.0.0.2", "10.0.0.3"]));
  });
});
