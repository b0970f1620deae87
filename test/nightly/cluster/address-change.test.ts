/**
 * Changing host addresses with default settings. Each test runs in its own network namespace, where
 * it creates the interfaces.
 */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";

import { beforeAll, expect, test } from "vitest";

import { prepareMachine } from "../../../deploy/lab/machine.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { expectAddress, expectNodes, join, managerAddress, swarmOf } from "../../e2e/nodes.js";
import { SkepdProcess, type SkepdSettings } from "../../e2e/skepd-process.js";
import { describeWithLab } from "../../setup/requirements.js";

/** A network namespace with loopback and the interfaces added by `plug`. */
class Namespace implements Disposable {
  readonly #name = `skep-roam-${randomBytes(3).toString("hex")}`;

  constructor() {
    execFileSync("ip", ["netns", "add", this.#name]);
    this.ip("link", "set", "lo", "up");
  }

  get launcher(): string[] {
    return ["nsenter", `--net=/run/netns/${this.#name}`, "--"];
  }

  ip(...args: string[]): void {
    execFileSync("ip", ["-n", this.#name, ...args]);
  }

  plug(name: string, address: string): void {
    this.ip("link", "add", name, "type", "veth", "peer", "name", `${name}p`);
    this.ip("link", "set", `${name}p`, "up");
    this.ip("link", "set", name, "up");
    this.ip("address", "add", `${address}/24`, "dev", name);
  }

  [Symbol.dispose](): void {
    execFileSync("ip", ["netns", "delete", this.#name]);
  }
}

function listenOnAllAddresses(namespace: Namespace, hostname: string, port: number): SkepdSettings {
  const flags = ["--listen-addr", `0.0.0.0:${port}`];
  return { engine: "process", hostname, launcher: namespace.launcher, flags };
}

describeWithLab("a host that listens on all of its addresses", () => {
  beforeAll(async () => {
    await prepareMachine(() => undefined);
  });

  test("advertises its external address, keeps it when another one appears, and changes it when it disappears", async () => {
    using namespace = new Namespace();
    namespace.plug("eth0", "192.0.2.2");
    await using manager = await SkepdProcess.init(listenOnAllAddresses(namespace, "host-a", 2377));
    expect(await managerAddress(manager)).toBe("192.0.2.2:2377");
    await expectAddress(manager, "host-a", "192.0.2.2");

    namespace.plug("eth1", "198.51.100.7");
    await manager.restartWith(["--listen-addr", "0.0.0.0:2377"]);
    expect((await swarmOf(manager)).NodeAddr).toBe("192.0.2.2");
    expect(await managerAddress(manager)).toBe("192.0.2.2:2377");

    // With two addresses, `init` requires --advertise-addr; `join` does not.
    await using worker = await SkepdProcess.start(listenOnAllAddresses(namespace, "host-b", 2378));
    expect((await worker.docker.run(["swarm", "init"])).stderr.trim()).toBe(
      "Error response from daemon: could not choose an IP address to advertise since this system has multiple addresses " +
        "on different interfaces (192.0.2.2 on eth0 and 198.51.100.7 on eth1) - specify one with --advertise-addr",
    );
    await join(worker, manager);
    await expectAddress(manager, "host-b", "192.0.2.2");

    await manager.kill("SIGTERM");
    namespace.ip("link", "delete", "eth1");
    namespace.ip("address", "delete", "192.0.2.2/24", "dev", "eth0");
    namespace.ip("address", "add", "192.0.2.3/24", "dev", "eth0");
    await manager.start();
    await eventuallyPasses(async () =>
      expect(await managerAddress(manager)).toBe("192.0.2.3:2377"),
    );
    await expectAddress(manager, "host-a", "192.0.2.3");
    await worker.restartWith(["--listen-addr", "0.0.0.0:2378", "--manager-addr", "192.0.2.3"]);
    await expectAddress(manager, "host-b", "192.0.2.3");
    await expectNodes(manager, ["Leader host-a Ready", "host-b Ready"]);
    await eventuallyPasses(async () => {
      expect(await swarmOf(worker)).toMatchObject({
        NodeAddr: "192.0.2.3",
        RemoteManagers: [{ Addr: "192.0.2.3:2377" }],
      });
    });
  });
});
