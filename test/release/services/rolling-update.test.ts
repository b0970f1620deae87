// Rolling updates under steady load, on real hosts with Docker's default firewall: no request
// fails, neither from outside through a host without tasks, nor from inside through the virtual
// address. Other tasks are on the same networks.
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { useCalmLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, WITH_NODE } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";

/** From outside, and from inside. The requests stop when the update is done. */
const LOAD = { count: 36_000, perSecond: 200 };
/**
 * Node, mounted from the host: busybox's server has a backlog of nine and forks for each request,
 * and would drop some on a busy machine.
 *
 * On such a machine, a connection can wait many seconds for its client or for the server. So the server
 * stops listening 3 s after its signal, once it has accepted what waits, and ends with its last connection.
 * The `close` of HTTP would also end connections whose request has not arrived.
 */
const SERVER = `
  const name = require("os").hostname();
  const server = require("http").createServer((_, answer) => answer.end(name));
  let accepted = 0;
  server.on("connection", () => accepted++).listen({ port: 80, backlog: 1024 });
  function closeOnceAccepted(before) {
    if (accepted === before) require("net").Server.prototype.close.call(server, () => process.exit());
    else setImmediate(closeOnceAccepted, accepted);
  }
  process.once("SIGTERM", () => setTimeout(closeOnceAccepted, 3000));
`;
/** A task must answer before it counts as healthy. */
const HEALTH = [
  ...["--health-cmd", "nc -w 1 127.0.0.1 80 </dev/null"],
  ...[
    "--health-interval",
    "1s",
    "--health-timeout",
    `${patienceMs(30_000)}ms`,
    "--health-retries",
    "30",
  ],
];
const OTHER_TASKS = 30;
const REPLICAS = 3;

describeWithLab("a rolling update under steady requests", () => {
  const cluster = useCalmLab("roll-");

  beforeAll(async () => {
    await cluster.expectDefaultFirewalls();
    await cluster.docker(["network", "create", "-d", "overlay", "roll-front"]);
    const published = ["--network", "roll-front", "--publish"];
    await cluster.serve("roll-web", [...published, "8080:80", "--replicas", String(OTHER_TASKS)]);
    const app = [
      ...[...published, "8081:80", "--replicas", String(REPLICAS)],
      ...["--constraint", "node.hostname!=host3", "--update-monitor", "500ms"],
      `--stop-grace-period=${patienceMs(30_000)}ms`,
    ];
    await cluster.serve(
      "roll-app",
      [...app, ...WITH_NODE, ...HEALTH],
      [process.execPath, "-e", SERVER],
    );
    await cluster.serve("roll-client", [
      "--network",
      "roll-front",
      "--constraint",
      "node.hostname==host3",
    ]);
    await cluster.converged();
  });

  test.each(["start-first", "stop-first"])("%s: no request fails", async (order) => {
    const [client] = await cluster.containersOf("roll-client", "roll-front");
    const vip = await cluster.vipOf("roll-app", "roll-front");
    const until = join(mkdtempSync(join(cluster.dir, "load-")), "done");
    const loads = Promise.all([
      cluster.answersTo("host1", { url: `http://${ADDRESS_OF.host3}:8081/`, ...LOAD, until }),
      cluster.answersIn(client!, { url: `http://${vip}/`, ...LOAD, until }),
    ]);
    const update = ["service", "update", "--detach", "--no-resolve-image"];
    await cluster.docker([
      ...update,
      "--update-order",
      order,
      "--env-add",
      `ORDER=${order}`,
      "roll-app",
    ]);
    await eventuallyPasses(async () => {
      const state = ["--format", "{{with .UpdateStatus}}{{.State}}{{end}}", "roll-app"];
      expect(await cluster.docker(["service", "inspect", ...state])).toBe("completed");
    });
    writeFileSync(until, "");
    const after = await cluster.containersOf("roll-app", "roll-front");
    for (const { answers, failures } of await loads) {
      expect(failures).toEqual({});
      for (const said of Object.keys(answers)) expect(said).toMatch(/^200 [0-9a-f]{12}$/);
      // Old and new tasks answered, so the load covered the update.
      expect(Object.keys(answers).length).toBeGreaterThan(REPLICAS);
      const isNew = after.map(({ id }) => `200 ${id.slice(0, 12)}` in answers);
      expect(isNew).toContain(true);
    }
  });
});
