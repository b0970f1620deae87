/** Which copy the commands show, choose and remove, and how they follow the cluster's operations. */
import { once } from "node:events";
import { createServer } from "node:http";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { VOLUME_ARCHIVE_TYPE } from "../../../shared/tar/volume-archive.js";
import { runSkep } from "../../../test/setup/run-skep.js";
import { VolumeApi } from "../../../test/setup/volume-api.js";

let world: VolumeApi;
beforeEach(async () => {
  world = await VolumeApi.start();
  await world.addService("db", ["data", "log"]);
  const origin = { kind: "recovery", atMs: Date.now(), from: "0123456789" } as const;
  await world.addCopy("data", "present1", "host1", { origin });
  await world.addCopy("log", "present2", "host1");
});
afterEach(() => world[Symbol.asyncDispose]());

const keep = (id: string, host: string, replacedAtMs = 1): Promise<void> =>
  world.addCopy("data", id, host, { replacedAtMs });

async function refusal(line: string): Promise<string> {
  const { status, stderr } = await world.skep(`volume ${line}`);
  expect(status).toBe(1);
  return stderr;
}

test("ls and inspect show every copy, and earlier clients only those of nodes", async () => {
  await keep("former01", "host2");
  await keep("former02", "host3");
  await world.lose("host2");
  await world.skep("node rm --force host3");
  expect((await world.skep("volume ls")).stdout.split("\n").slice(1, 4)).toEqual([
    expect.stringMatching(
      /^data +host1 +db.1 +present1 +current +recovered from backup 01234567 .* ago$/,
    ),
    expect.stringMatching(/^data.kept-former01 +host2 .* kept, node down +created empty/),
    expect.stringMatching(/^data.kept-former02 +host3 .* kept, node gone/),
  ]);
  expect((await world.api.get("/skep/v1/volumes")).json).toHaveLength(3);
  const inspected = await world.skep(
    "volume inspect -f {{.Key}}{{.Group}}{{.Copies|len}} data.kept-former02 none",
  );
  expect(inspected).toMatchObject({ status: 1, stdout: "data[data log]3\n" });
  expect(inspected.stderr).toContain("volume none not found");
});

describe("rm", () => {
  test.each(["--copy form data", "--node host2 data", "data.kept-former01"])(
    "%s removes the kept copy, and nothing when it is repeated",
    async (choice) => {
      await keep("former01", "host2");
      expect((await world.skep(`volume rm ${choice}`)).status).toBe(0);
      expect(await refusal(`rm ${choice}`)).toContain("not found");
      expect(world.copies).toEqual(["present1", "present2"]);
    },
  );

  test.each(["data", "--node host1 data"])(
    "%s removes the copy of that name after a restore, and never the kept one beside it",
    async (choice) => {
      await keep("former01", "host1");
      expect((await world.skep(`volume rm ${choice}`)).status).toBe(0);
      expect(await refusal(`rm ${choice}`)).toContain("only kept copies: data.kept-former01");
      expect(world.copies).toEqual(["present2", "former01"]);
    },
  );

  test("is refused while another node of the cluster has a kept copy", async () => {
    await keep("former01", "host2");
    expect(await refusal("rm data")).toContain(
      "present1 (current, on host1), former01 (kept, on host2)",
    );
    await world.skep("node rm --force host2");
    expect((await world.skep("volume rm data")).status).toBe(0);
    expect(world.copies).toEqual(["present2", "former01"]);
  });

  test.each(["--copy=", "--node="])(
    "%s, as from an unset variable, removes nothing",
    async (flag) => {
      await refusal(`rm ${flag} data`);
      expect(world.orders).toEqual([]);
    },
  );

  test("forgets a copy only once its node is gone", async () => {
    await keep("former01", "host2");
    await world.lose("host2");
    expect(await refusal("rm --node host2 data")).toContain("node host2 is down");
    await world.skep("node rm host2");
    expect((await world.skep("volume rm --node host2 data")).status).toBe(0);
    expect((await world.skep("volume ls --format {{.Copy}}")).stdout).toBe("present1\npresent2\n");
    expect(world.orders).toEqual([]);
  });

  test("is refused during an operation on the group", async () => {
    await world.skep("volume move -d --to host2 data");
    expect(await refusal("rm log")).toContain("a move of log is running");
    await world.skep("volume cancel log");
    expect((await world.skep("volume rm log")).status).toBe(0);
    const audit = world.api.events
      .past()
      .filter(({ attributes, type }) => type === "audit" && attributes["name"] === "log");
    expect(audit.slice(0, 2).map(({ attributes }) => attributes["fields"])).toEqual([
      "move",
      "cancel, move",
    ]);
  });
});

test.each([
  ["", "host1/data "],
  ["&copy=former", "host1/data.kept-former01 "],
])("an archive with ?node=host1%s is read from %s", async (query, place) => {
  await keep("former01", "host1");
  expect((await world.api.get(`/skep/v1/volumes/data/content?node=host1${query}`)).text).toContain(
    place,
  );
});

test("a kept copy is not archived in place of a volume that was removed", async () => {
  await keep("former01", "host2");
  await world.skep("volume rm --copy present1 data");
  expect(await refusal("backup data -")).toContain("only kept copies");
});

describe("revert", () => {
  test.each([
    ["data", "host3"],
    ["--copy former01 data", "host2"],
    ["--node host2 data", "host2"],
    ["data.kept-former01", "host2"],
  ])("%s takes the group to %s", async (choice, nodeId) => {
    await keep("former01", "host2", 1);
    await keep("former02", "host3", 2);
    const { stderr, stdout } = await world.skep(`volume revert -d ${choice}`);
    expect(stdout).toBe("data\nlog\n");
    expect(stderr).toContain("Warning: volume log has no kept copy");
    expect(world.operations).toMatchObject([{ operation: "revert", nodeId }]);
  });

  test("says why there is nothing to return to", async () => {
    expect(await refusal("revert data")).toContain("volume data has no kept copy");
    expect(await refusal("revert --copy present1 data")).toContain("is the current one");
    expect(await refusal("revert other")).toContain("volume other not found");
  });
});

describe("move", () => {
  const copied = (bytes: number) => () =>
    world.advance({ step: "copying", progress: { bytes, totalBytes: 100 } });

  test("follows the move that runs, also while its manager is away", async () => {
    await world.skep("volume move -d --to host2 log");
    await world.advance({ step: "copying" });
    const as = (role: "manager" | "none") => () => (world.api.role = role);
    const steps = [
      copied(11),
      copied(19),
      as("none"),
      as("manager"),
      copied(50),
      () => world.end("completed", "moved"),
    ];
    expect(await world.skep("volume move --to host2 data", { steps })).toEqual({
      status: 0,
      stdout: "data, log: copying, 10%\ndata, log: copying, 50%\ndata, log: moved\n",
      stderr: "",
    });
  });

  test("fails if the operation does", async () => {
    const steps = [() => world.skep("volume cancel data")];
    expect(await world.skep("volume move --to host2 data", { steps })).toMatchObject({
      status: 1,
      stderr: "data, log: the move failed: it was cancelled\n",
    });
  });

  test("says whose result is which, if they differ", async () => {
    const steps = [
      () => world.end("completed", (key) => (key === "log" ? "unchecked" : "checked")),
    ];
    expect(await world.skep("volume move --to host2 data", { steps })).toMatchObject({
      stdout: "data, log: data: checked; log: unchecked\n",
    });
  });

  test("names a cause once, although the result of another volume quotes it", async () => {
    const resultOf = (key: string): string => (key === "log" ? "no room" : "log failed: no room");
    const steps = [() => world.end("failed", resultOf)];
    expect(await world.skep("volume move --to host2 data", { steps })).toMatchObject({
      stderr: "data, log: the move failed: log failed: no room\n",
    });
  });

  test("says that the volume is there, unless its node is down", async () => {
    expect(await world.skep("volume move --to host1 data")).toMatchObject({
      status: 0,
      stdout: "volume data is on host1 already\n",
    });
    await world.lose("host1");
    expect(await refusal("move --to host1 data")).toContain("down");
  });

  test("needs the node of a replica's volume, and can be repeated with it", async () => {
    await world.addCopy("data@db.2", "present3", "host3", {
      origin: { kind: "move", atMs: 1, from: "host2" },
    });
    expect(await refusal("move --to host2 data")).toContain(
      "2 nodes have a volume data: host1, host3",
    );
    expect((await world.skep("volume move --node host2 --to host3 data")).stdout).toContain(
      "is on host3 already",
    );
    expect(await refusal("move --node host2 --to host1 data")).toContain("not found");
  });

  test("does not take the current copy for a kept one", async () => {
    await keep("former01", "host2");
    expect(await refusal("move --node host2 --to host3 data")).toContain("is not the current one");
  });

  test("that is sent again gets its operation, also after that has ended", async () => {
    const send = async () =>
      (await world.api.post("/skep/v1/volumes/data/move?to=host2", {}, { "idempotency-key": "a" }))
        .json;
    await send();
    const ID = world.operations[0]!.id;
    await world.end("failed", "no room");
    expect(await send()).toEqual({ ID, Volumes: ["data", "log"] });
  });
});

describe("the archive of an earlier release's move", () => {
  const send = (client: string) =>
    world.api.post("/skep/v1/volumes/data/content?node=host2&slot=db.1", "tar", {
      "content-type": VOLUME_ARCHIVE_TYPE,
      "user-agent": client,
    });

  test("gets its attributes by rsync, and is current once the original is removed", async () => {
    expect((await send("me@laptop (skep)")).status).toBe(200);
    expect(world.orders).toMatchObject([
      { kind: "copy", from: { id: "present1" }, to: { id: "archived" } },
    ]);
    await world.change("data", (volume) => volume);
    await world.skep("volume rm --node host1 data");
    expect((await world.skep("volume ls")).stdout).toMatch(
      /^data +host2 .* current +moved from host1/m,
    );
  });

  test("fails without them", async () => {
    world.failure = new FailedPreconditionError("rsync is not installed");
    expect((await send("me@laptop (skep)")).text).toMatch(
      /was not moved.*ACLs.*rsync is not installed/,
    );
  });

  test("is told from that of another program", async () => {
    expect((await send("curl/8")).status).toBe(200);
    expect(world.orders).toEqual([]);
  });
});

test("managers of an earlier release get no request that they would misunderstand", async () => {
  const socketPath = `${world.api.socketPath}.old`;
  const paths: string[] = [];
  await using server = createServer(({ url = "" }, response) => {
    paths.push(url.replace(/^.*\/volumes/, ""));
    response
      .writeHead(404, { connection: "close", "content-type": "application/json" })
      .end('{"message":"page not found"}');
  });
  await once(server.listen(socketPath), "listening");
  for (const line of ["move --to a data", "rm --copy a data", "backup --copy a data -"])
    expect((await runSkep(["volume", ...line.split(" ")], { socketPath })).stderr).toContain(
      "the managers need a newer release",
    );
  expect(paths).toEqual(["/data/move?to=a", "/data/copies/a", "/data"]);
});
