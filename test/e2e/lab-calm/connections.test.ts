// Long-lived connections and UDP flows through virtual addresses and published ports on real hosts.
// A connection stays with its task while others start and stop, and has its task's grace period to
// end; a UDP flow moves to another task when its own is gone.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { ADDRESS_OF, type Container, TestCluster, WITH_NODE } from "../cluster/test-cluster.js";
import { labFolder } from "../lab-traces.js";
import { upTestLab } from "../cluster/labs.js";

/**
 * Answers everything with its hostname; after SIGTERM it waits until its connections are closed.
 */
const SERVER = `
  const name = require("os").hostname();
  const server = require("net").createServer((socket) => {
    socket.on("data", () => socket.write(name + "\\n")).on("error", () => socket.destroy());
  }).listen(80);
  process.on("SIGTERM", () => server.close(() => process.exit(0)));
  const datagrams = require("dgram").createSocket("udp4");
  datagrams.on("message", (_, { port, address }) => datagrams.send(name, port, address)).bind(53);
`;
/**
 * Sends ten messages per second and appends the answers to a file, until the `.end` file exists.
 */
const ECHO_CLIENT = `
  const { appendFileSync, existsSync } = require("fs");
  const [kind, host, port, file] = process.argv.slice(1);
  const note = (text) => appendFileSync(file, text.toString().trim() + "\\n");
  const onError = (error) => note(error.code);
  const flow = () => {
    const socket = require("dgram").createSocket("udp4").on("message", note).on("error", onError);
    return () => socket.send("?", Number(port), host);
  };
  const connection = () => {
    const socket = require("net").connect(Number(port), host).on("data", note).on("error", onError);
    socket.on("close", () => note("closed"));
    return () => socket.write("?");
  };
  const send = kind === "tcp" ? connection() : flow();
  setInterval(() => existsSync(file + ".end") ? process.exit() : send(), 100);
`;
const MESSAGES_PER_SECOND = 10;
const REPLICAS = 2;
const GRACE_S = 10;
/** How long a connection is observed during the grace period. */
const OBSERVED_S = 3;

class EchoClient implements AsyncDisposable {
  readonly #file: string;
  readonly #ended: Promise<unknown>;

  constructor(
    file: string,
    run: (command: readonly [string, ...string[]]) => Promise<unknown>,
    to: readonly [kind: "tcp" | "udp", host: string, port: number],
  ) {
    this.#file = file;
    writeFileSync(file, "");
    this.#ended = run([process.execPath, "-e", ECHO_CLIENT, ...to.map(String), file]);
  }

  /** Answers and errors, in order. */
  replies(): readonly string[] {
    return readFileSync(this.#file, "utf8").split("\n").filter(Boolean);
  }

  /** Resolves once there are as many more answers as the interval allows. */
  async continuesFor(seconds: number): Promise<void> {
    const before = this.replies().length;
    await eventuallyPasses(async () =>
      expect(this.replies().length).toBeGreaterThanOrEqual(before + seconds * MESSAGES_PER_SECOND),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    writeFileSync(`${this.#file}.end`, "");
    await this.#ended;
  }
}

describeWithLab("long-lived connections and UDP flows", () => {
  let on: TestCluster;
  let client: Container;
  let vip: string;
  const dir = labFolder();

  beforeAll(async () => {
    on = new TestCluster(await upTestLab({ dir, hosts: 3, managers: 1 }));
    await on.docker(["network", "create", "-d", "overlay", "front"]);
    const app = [
      ...["--network", "front", "--replicas", String(REPLICAS)],
      ...["--publish", "8081:80", "--publish", "8053:53/udp"],
      ...["--constraint", "node.hostname!=host3", "--stop-grace-period", `${GRACE_S}s`],
      ...["--update-order", "start-first", "--update-parallelism", "0"],
    ];
    await on.serve("app", [...app, ...WITH_NODE], [process.execPath, "-e", SERVER]);
    await on.serve("client", ["--network", "front", "--constraint", "node.hostname==host3"]);
    await on.allRun({ app: REPLICAS, client: 1 });
    vip = await on.vipOf("app", "front");
    [client] = (await on.containersOf("client", "front")) as [Container];
    // A client connects only once: its host must route to the tasks, and they must listen.
    await eventuallyPasses(async () => {
      expect(await on.within(client, "nslookup tasks.app | grep -c ^Name:")).toBe(String(REPLICAS));
      for (const { address } of await on.containersOf("app", "front"))
        await on.within(client, `nc -w 1 ${address} 80 </dev/null`);
    });
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  /**
   * Inside: through the virtual address. Outside: through the published port of a host without
   * tasks.
   */
  const inside = (kind: "tcp" | "udp"): EchoClient => {
    const port = kind === "tcp" ? 80 : 53;
    const run = (command: readonly string[]) => on.runInNetworkOf(client, command);
    return new EchoClient(join(dir, `${kind} inside`), run, [kind, vip, port]);
  };
  const outside = (kind: "tcp" | "udp"): EchoClient => {
    const port = kind === "tcp" ? 8081 : 8053;
    const run = (command: readonly [string, ...string[]]) => on.run("host1", command);
    return new EchoClient(join(dir, `${kind} outside`), run, [kind, ADDRESS_OF.host3, port]);
  };
  const nameOf = ({ id }: Container): string => id.slice(0, 12);

  const tasks = (): Promise<Container[]> => on.containersOf("app", "front");

  test("a connection stays with its task, and has the grace period", async () => {
    await using inner = inside("tcp");
    await using outer = outside("tcp");
    const both = [inner, outer];
    for (const echo of both) await echo.continuesFor(1);
    const names = both.map((echo) => echo.replies()[0]!);
    await on.docker(["service", "scale", "--detach", "app=4"]);
    await on.allRun({ app: 4, client: 1 });
    const old = await tasks();
    const idle = old.find((one) => !names.includes(nameOf(one)))!;
    await on.run(idle.host, ["docker", "kill", idle.id]);
    for (const echo of both) await echo.continuesFor(1);
    await on.docker(["service", "update", "--detach", "--force", "--no-resolve-image", "app"]);
    await eventuallyPasses(async () => {
      const named = await on.within(client, "nslookup tasks.app | sed -n 's/^Address: *//p'");
      for (const { address } of old) expect(named.split("\n")).not.toContain(address);
    });
    for (const echo of both) await echo.continuesFor(OBSERVED_S);
    expect(both.map((echo) => [...new Set(echo.replies())])).toEqual(names.map((name) => [name]));
  });

  test("a UDP flow moves to another task when its own is gone", async () => {
    await using inner = inside("udp");
    await using outer = outside("udp");
    for (const echo of [inner, outer]) {
      await echo.continuesFor(1);
      const name = echo.replies().at(-1)!;
      const own = (await tasks()).find((one) => nameOf(one) === name)!;
      await on.run(own.host, ["docker", "kill", own.id]);
      await eventuallyPasses(async () => expect(echo.replies().at(-1)).not.toBe(name));
      await echo.continuesFor(1);
      expect(echo.replies().at(-1)).not.toBe(name);
    }
  });
});
