/** The built `skep cluster up` and `add`, from their arguments to the stored context, over a fake SSH. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { readContexts } from "../../../cli/daemon/contexts.js";
import { SKEP } from "../../../deploy/lab/built-programs.js";
import { FakeHosts } from "../../fake-hosts/fake-hosts.js";
import { serveSsh } from "../../fake-hosts/ssh-sessions.js";
import { commandLine } from "../../setup/command-line.js";
import { temporaryFolder } from "../../test-host.js";

const INSTALL = ["install Docker", "install Skep"];
const SUCCESS = { code: 0, stderr: "" };

test("sets up a cluster, changes nothing the second time, and adds a host", async () => {
  const { changes, cluster, contexts, hosts } = await workplace();
  hosts.add("a");
  hosts.add("b", { facts: { docker: "stopped" }, sudoPassword: "secret" });
  const first = await cluster("up --name shop --managers 1 a admin@b");
  expect(first).toMatchObject(SUCCESS);
  expect(first.stdout).toMatch(/Plan:\n {2}a \(a, 192.0.2.1, .*The cluster is ready/s);
  expect(first.stdout).not.toMatch(/secret|token-of/);
  expect(changes()).toEqual({
    a: [...INSTALL, "create"],
    b: ["start Docker", "install Skep", "grant access", "join as a worker"],
  });

  const second = await cluster("up a admin@b");
  expect(second).toMatchObject(SUCCESS);
  expect(second.stdout).toContain("There is nothing to change.");
  expect(changes()).toEqual({ a: [], b: [] });

  hosts.add("c", { facts: { docker: "1.47" } });
  expect(await cluster("add c")).toMatchObject(SUCCESS);
  expect(changes()).toEqual({ a: [], b: [], c: ["install Skep", "join as a manager"] });
  expect(contexts()).toEqual(["shop: ssh://a ssh://c ssh://admin@b"]);
});

test("stores the ranges that the cluster does not trust", async () => {
  const { cluster, hosts } = await workplace();
  hosts.add("a");
  const line = "up --untrusted-range 192.0.2.0/24 a";
  expect((await cluster(line)).stdout).toContain("192.0.2.0/24: mark this range as untrusted");
  expect((await cluster(line)).stdout).toContain("There is nothing to change.");
  expect((await cluster("up --trusted-range vpn a")).stderr).toContain("vpn is not a range");
});

test("a plan changes nothing", async () => {
  const { changes, cluster, contexts, hosts } = await workplace();
  hosts.add("a");
  const { stdout } = await cluster("up --plan a");
  expect(stdout).toContain("install Docker, install Skep, create the cluster a");
  expect([changes(), contexts()]).toEqual([{ a: [] }, []]);
});

test.each([
  [{ facts: { memory: "480000" } }, /^b has 468 MiB of memory, and needs 700 MiB/],
  [{ facts: { docker: "1.47", snap: "yes" } }, /^b has Docker from a snap.*snap remove docker/],
  [{ facts: { skep: "0.4.0" }, role: "worker" }, /^b is in another cluster/],
  [{ dropsDatagrams: true }, /4789\/udp/],
  [{ sudoPassword: "other" }, /b has refused the password for sudo/],
  [{ name: "other" }, /^cannot log in to b: ssh: Could not resolve/],
] as const)("a host with %j is refused, and no host is changed", async (settings, message) => {
  const { changes, cluster, contexts, hosts } = await workplace();
  hosts.add("a");
  hosts.add("b", settings);
  expect(await cluster("up a b")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(message) as string,
  });
  expect([...Object.values(changes()), contexts()]).toEqual([[], [], []]);
});

test("a host that is added must admit ESP once a network is encrypted", async () => {
  const { changes, cluster, hosts } = await workplace();
  hosts.add("a");
  const b = hosts.add("b", { dropsEsp: true, kernelLacksEsp: true });
  const c = hosts.add("c", { dropsEsp: true, kernelLacksEsp: true });
  expect(await cluster("up --managers 1 a b")).toMatchObject(SUCCESS);
  changes();

  hosts.answers.set("/networks", [{ Name: "ingress", Options: { encrypted: "" } }]);
  hosts.answers.set("/skep/v1/swarm/raft", { members: [{ role: "leader" }] });
  // With a route and no routers, the check connects to no address.
  hosts.answers.set("/skep/v1/routes", { Routes: [{ URL: "https://shop.test" }], Routers: [] });
  expect(await cluster("check")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^a cannot reach b at \S+ on IP protocol 50/) as string,
  });
  b.dropsEsp = false;
  expect(await cluster("add c")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^a cannot reach c at \S+ on IP protocol 50/) as string,
  });
  expect(changes()).toEqual({ a: [], b: [], c: [] });

  c.dropsEsp = false;
  expect(await cluster("add c")).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(
      /^WARNING: c gets no tasks .* lacks IPsec ESP[^\n]*\n$/,
    ) as string,
  });
});

test("a failure names its host, and the same command does the rest", async () => {
  const { changes, cluster, contexts, hosts } = await workplace();
  hosts.add("a");
  const b = hosts.add("b", { failing: "install Skep" });
  const failure = { code: 1, stderr: expect.stringMatching(/^b: .*No space left/) as string };
  expect(await cluster("up a b")).toMatchObject(failure);
  expect(changes()).toEqual({ a: INSTALL, b: ["install Docker"] });

  b.failing = "join as a manager";
  expect(await cluster("up a b")).toMatchObject(failure);
  expect([changes(), contexts()]).toEqual([{ a: ["create"], b: ["install Skep"] }, []]);

  b.failing = undefined;
  expect(await cluster("up a b")).toMatchObject(SUCCESS);
  expect(changes()).toEqual({ a: [], b: ["join as a manager"] });
  expect(contexts()).toEqual(["a: ssh://a ssh://b"]);
});

test("the next command removes the node that a failed join has left", async () => {
  const { changes, cluster, hosts } = await workplace();
  hosts.add("a");
  hosts.add("b", { timedOutJoins: 1 });
  expect((await cluster("up --managers 1 a b")).stderr).toContain("no answer within");
  expect(hosts.namelessNodes.size).toBe(1);

  expect(await cluster("up --managers 1 a b")).toMatchObject(SUCCESS);
  expect(changes()).toMatchObject({ b: [...INSTALL, "join as a worker"] });
  expect(hosts.namelessNodes.size).toBe(0);
});

test("writes a package with the programs and the manual, for hosts without SSH", async () => {
  const folder = await temporaryFolder();
  const skep = commandLine([process.execPath, SKEP, "cluster", "package"], { HOME: folder });
  const flags = [...runtimeFlags(folder), "--dir", join(folder, "new")];
  const path = await skep.output(flags);
  expect(path).toMatch(/\/new\/skep_[\d.]+~\w+_amd64\.deb$/);
  const listed = execFileSync("sh", ["-c", 'ar p "$0" data.tar.gz | tar -tzf -', path]).toString();
  expect(listed).toContain("./usr/bin/skepd\n");
  expect(listed).toContain("./usr/lib/skep/dist/bundle/manual.json\n");
  expect(await skep.run([...flags, "--arch", "arm64"])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("is no program for Linux on arm64") as string,
  });
});

test("an upgrade and a check show the warnings about the routers, and succeed", async () => {
  const { cluster, hosts } = await workplace();
  hosts.add("a");
  expect(await cluster("up --managers 1 a")).toMatchObject({ code: 0 });
  // Without routers, the check connects to no address.
  const routes = { Routes: [{ URL: "https://shop.test" }], Routers: [], Warnings: ["old Caddy"] };
  hosts.answers.set("/skep/v1/routes", routes);
  hosts.answers.set("/skep/v1/swarm/raft", { members: [{ role: "leader" }] });
  hosts.answers.set("/skep/v1/client-certs", []);
  hosts.answers.set("/services", []);
  for (const line of ["upgrade", "check"])
    expect(await cluster(line), line).toMatchObject({ code: 0, stderr: "WARNING: old Caddy\n" });
});

async function workplace() {
  const [folder, hosts] = [await temporaryFolder(), new FakeHosts()];
  await serveSsh(folder, (session) => hosts.run(session));
  const env = { HOME: folder, PATH: `${folder}:${process.env["PATH"] ?? ""}` };
  const skep = commandLine([process.execPath, SKEP, "cluster"], env);
  const runtime = runtimeFlags(folder);
  return {
    hosts,
    cluster: async (line: string) => {
      const flags = [...(line === "check" ? [] : runtime), "--sudo-password-file", "-"];
      const result = await skep.run([...line.split(" "), ...flags], "secret\n");
      expect(hosts.all.filter((host) => host.hasTemporaryFolder)).toEqual([]);
      return result;
    },
    /** Since the last call. */
    changes: () => Object.fromEntries(hosts.all.map((host) => [host.name, host.changes.splice(0)])),
    contexts: () =>
      readContexts(env).contexts.map(
        (one) => `${one.name}: ${one.hosts.map(({ address }) => address).join(" ")}`,
      ),
  };
}

/** Its Node.js is only the header of a program for amd64, so that a package is built quickly. */
function runtimeFlags(folder: string): string[] {
  mkdirSync(join(folder, "runtime/bin"), { recursive: true });
  writeFileSync(join(folder, "runtime/bin/node"), `${"\x7fELF".padEnd(18, "\0")}\x3e\0\0\0`);
  writeFileSync(join(folder, "runtime/LICENSE"), "");
  const archive = execFileSync("tar", ["-czf", "-", "-C", folder, "runtime"]);
  const path = join(folder, "runtime.tar.gz");
  writeFileSync(path, archive);
  return ["--node", path, "--node-sha256", createHash("sha256").update(archive).digest("hex")];
}
