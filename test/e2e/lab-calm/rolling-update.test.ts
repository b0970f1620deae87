// Rolling updates under steady load, on real hosts with Docker's default firewall: no request
// fails, neither from outside through a host without tasks, nor from inside through the virtual
// address. Thirty other tasks are on the same networks.
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { ADDRESS_OF, TestCluster, WITH_NODE } from "../cluster/test-cluster.js";
import { labFolder } from "../lab-traces.js";
import { upTestLab } from "../cluster/labs.js";

/** Three times as long as the update takes; requests stop when it is done. */
const LOAD = { count: 12_000, perSecond: 200 };
/**
 * Node, mounted from the host: busybox's server has a backlog of nine and forks for each request,
 * and would drop some on a busy machine.
 */
const SERVER = `
  const name = require("os").hostname();
  require("http").createServer((_, answer) => answer.end(name)).listen({ port: 80, backlog: 1024 });
`;
/** A task must answer before it counts as healthy. */
const HEALTH = [
  ...["--health-cmd", "nc -w 1 127.0.0.1 80 </dev/null"],
  ...["--health-interval", "1s", "--health-timeout", "5s"],
];
const OTHER_TASKS = 30;
const REPLICAS = 3;

describeWithLab("a rolling update under 400 requests per second", () => {
  let on: TestCluster;
  const dir = labFolder();

  beforeAll(async () => {
    on = new TestCluster(await upTestLab({ dir, hosts: 3, managers: 1, liveRestore: "mixed" }));
    await on.expectDefaultFirewalls();
    await on.docker(["network", "create", "-d", "overlay", "front"]);
    const published = ["--network", "front", "--publish"];
    await on.serve("web", [...published, "8080:80", "--replicas", String(OTHER_TASKS)]);
    const app = [
      ...[...published, "8081:80", "--replicas", String(REPLICAS)],
      ...["--constraint", "node.hostname!=host3", "--update-monitor", "500ms"],
    ];
    await on.serve("app", [...app, ...WITH_NODE, ...HEALTH], [process.execPath, "-e", SERVER]);
    await on.serve("client", ["--network", "front", "--constraint", "node.hostname==host3"]);
    await on.allRun({ web: OTHER_TASKS, app: REPLICAS, client: 1 });
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  test.each(["start-first", "stop-first"])("%s: no request fails", async (order) => {
    const [client] = await on.containersOf("client", "front");
    const vip = await on.vipOf("app", "front");
    const until = join(dir, `${order} is done`);
    const loads = Promise.all([
      on.answersTo("host1", { url: `http://${ADDRESS_OF.host3}:8081/`, ...LOAD, until }),
      on.answersIn(client!, { url: `http://${vip}/`, ...LOAD, until }),
    ]);
    const update = ["service", "update", "--detach", "--no-resolve-image"];
    await on.docker([...update, "--update-order", order, "--env-add", `ORDER=${order}`, "app"]);
    await eventuallyPasses(async () => {
      const state = ["--format", "{{with .UpdateStatus}}{{.State}}{{end}}", "app"];
      expect(await on.docker(["service", "inspect", ...state])).toBe("completed");
    });
    writeFileSync(until, "");
    const after = await on.containersOf("app", "front");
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
