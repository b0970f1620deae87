/** The commands and the configuration of the manual, against Debian's cfssl on the loopback interface. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { hasApt } from "../../../deploy/provision/apt.mjs";
import { provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { expectNodes, join as joinAsWorker } from "../../e2e/nodes.js";
import { useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { closedAddress } from "../../setup/closed-address.js";
import { describeIf } from "../../setup/requirements.js";

const CFSSL = { name: "cfssl", packages: ["golang-cfssl"], paths: ["usr/bin/cfssl"] };
const MANUAL = readFileSync(
  new URL("../../../docs/reference/security-details.md", import.meta.url),
  "utf8",
);
const CONFIG = /```json\n(\{\n {2}"signing"[^`]+)```/.exec(MANUAL)?.[1] ?? "";
const KEY = { algo: "ecdsa", size: 256 };

describeIf("cfssl as the external CA", hasApt() ? undefined : "there is no apt", () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-cfssl-"));
  const start = useDaemons();
  let program: string;
  let server: ChildProcess | undefined;
  let address: string;
  let manager: SkepdProcess;
  let worker: SkepdProcess;

  /** Writes NAME.pem and NAME-key.pem. */
  function generate(name: string, flags: readonly string[], request: object): void {
    const input = JSON.stringify({ ...request, key: KEY });
    const output = execFileSync(program, ["gencert", ...flags, "-"], {
      cwd: folder,
      input,
      stdio: "pipe",
    });
    const { cert, key } = JSON.parse(output.toString()) as { cert: string; key: string };
    writeFileSync(join(folder, `${name}.pem`), cert);
    writeFileSync(join(folder, `${name}-key.pem`), key);
  }

  async function stop(): Promise<void> {
    if (server?.kill() === true) await once(server, "exit");
  }

  async function serve(config: string): Promise<void> {
    await stop();
    writeFileSync(join(folder, "config.json"), config);
    const [host = "", port = ""] = address.split(":");
    const files = "-ca=root.pem -ca-key=root-key.pem -tls-cert=tls.pem -tls-key=tls-key.pem";
    const flags = [`-address=${host}`, `-port=${port}`, "-config=config.json", ...files.split(" ")];
    server = spawn(program, ["serve", ...flags], { cwd: folder, stdio: "ignore" });
    await eventuallyPasses(async () => {
      const socket = connect(Number(port), host);
      await once(socket, "connect");
      socket.destroy();
    });
  }

  const certificateOf = ({ dataDir }: SkepdProcess): X509Certificate =>
    new X509Certificate(readFileSync(join(dataDir, "certificates", "node.pem")));

  beforeAll(async () => {
    program = join(await provideDebianPackages(CFSSL), "usr/bin/cfssl");
    generate("root", ["-initca"], { CN: "Example Root" });
    generate("tls", ["-ca=root.pem", "-ca-key=root-key.pem"], { CN: "ca", hosts: ["127.0.0.1"] });
    address = await closedAddress();
    [manager, worker] = await Promise.all([start("manager"), start("worker")]);
    await manager.init();
  });

  afterAll(async () => {
    await stop();
    rmSync(folder, { recursive: true });
  });

  test("the swarm rotates to it", async () => {
    await serve(CONFIG);
    const authority = `protocol=cfssl,url=https://${address}/api/v1/cfssl/sign`;
    const flags = ["--ca-cert", join(folder, "root.pem"), "--external-ca", authority];
    await manager.skep.output(["swarm", "ca", "--rotate", ...flags]);
    expect(certificateOf(manager)).toMatchObject({ issuer: "CN=Example Root", ca: false });
  });

  test("no host joins while the default profile issues CA certificates", async () => {
    const { signing } = JSON.parse(CONFIG) as { signing: { profiles: { CA: object } } };
    await serve(JSON.stringify({ signing: { default: signing.profiles.CA } }));
    await expect(joinAsWorker(worker, manager)).rejects.toThrow("issued a CA certificate");
    await serve(CONFIG);
    await joinAsWorker(worker, manager);
    await expectNodes(manager, ["Leader manager Ready", "worker Ready"]);
    expect(certificateOf(worker)).toMatchObject({ issuer: "CN=Example Root", ca: false });
  });

  test("the swarm rotates away from it", async () => {
    await manager.skep.output(["swarm", "ca", "--rotate"]);
    for (const host of [manager, worker]) expect(certificateOf(host).issuer).toContain("skep-ca");
    await expectNodes(manager, ["Leader manager Ready", "worker Ready"]);
  });
});
