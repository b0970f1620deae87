// Where tasks with directories of their hosts run, and what the commands say about it, in a simulated swarm.
import { describe, expect, test } from "vitest";

import { listRecords } from "../manager/store/records/core/read-records.js";
import { removeRecord } from "../manager/store/records/write-records.js";
import { nodeHostname } from "../shared/model/node.js";
import { runAdvice } from "./setup/advice.js";
import {
  DATA,
  deploy,
  deployOnN1,
  file,
  findings,
  hosts,
  placedTasks,
  project,
  report,
  run,
  settle,
  skep,
  startProjectForEachTest,
} from "./setup/directory-project.js";

startProjectForEachTest();

describe("a task stays with its directory", () => {
  test("through an update, a rollback, a rebalance, a scale to 0 and a new deployment", async () => {
    expect(await deployOnN1(file({ web: DATA }))).toContain(
      "myshop_web keeps its data in /srv/app of the host on which it first starts, and then waits",
    );
    expect(await deploy(file({ web: DATA }, 2))).not.toContain("/srv/app");
    expect(hosts()).toEqual(["n1"]);
    await run("rollback -p myshop");
    await run("service rebalance -d myshop_web");
    expect(hosts()).toEqual(["n1"]);
    await run("service scale -d myshop_web=0");
    await run("service scale -d myshop_web=1");
    expect(hosts()).toEqual(["n1"]);
    await run("stack rm myshop");
    expect(await deploy(file({ web: DATA }))).toContain("keeps its data in /srv/app of n1");
    expect(hosts()).toEqual(["n1"]);
  });

  test("through canaries and a start-first update", async () => {
    const keys = `${DATA}, deploy: { update_config: { order: start-first, x-canary: 1 } }`;
    const warnings = await deployOnN1(file({ web: keys }));
    await deploy(file({ web: keys }, 2));
    expect(hosts()).toEqual(["n1", "n1"]);
    await run("service promote -d myshop_web");
    expect(hosts()).toEqual(["n1"]);
    expect(warnings).toContain("the old and the new task write to /srv/app at the same time");
  });

  test("against a start-first update that has no room there, which names the order", async () => {
    const port = "ports: [{ target: 80, published: 80, mode: host }]";
    const keys = (order: string): string =>
      `${DATA}, ${port}, deploy: { update_config: { order: ${order} } }`;
    await deployOnN1(file({ web: keys("start-first") }));
    const { status, stderr } = await project.deploy(file({ web: keys("start-first") }, 2));
    expect([status, stderr]).toEqual([1, expect.stringContaining("use the order stop-first")]);
    await deploy(file({ web: keys("stop-first") }, 2), "");
    expect(hosts()).toEqual(["n1"]);
  });

  test("under another name, and after a release without the directory", async () => {
    await deployOnN1(file({ web: DATA }));
    await deploy(file({ web: "" }));
    expect(hosts()).not.toEqual(["n1"]);
    await run("node update --availability pause n1");
    expect(await deploy(file({ app: DATA }), "-d --prune")).toContain("/srv/app of n1");
    await run("node update --availability active n1");
    expect(hosts("app")).toEqual(["n1"]);
  });

  test("of a volume that binds it", async () => {
    const options = "{ type: none, o: bind, device: /srv/app }";
    const volumes = `volumes: { data: { driver_opts: ${options} } }`;
    await deployOnN1(file({ web: "volumes: [data:/data]" }) + volumes);
    await run("node drain n1");
    expect(hosts()).toEqual([]);
  });

  test("while its host is down, without a restart", async () => {
    await deployOnN1(file({ web: DATA }));
    const [{ id } = {}] = placedTasks("web");
    await report("n1", "down");
    expect(await run("service ps --no-trunc myshop_web")).toContain(
      "directory /srv/app is on node n1, which is down",
    );
    await report("n1", "ready");
    expect(placedTasks("web")).toMatchObject([{ id }]);
  });

  test("against a constraint, which the deployment refuses", async () => {
    await deployOnN1(file({ web: DATA }));
    const onN2 = file({
      web: `${DATA}, deploy: { placement: { constraints: [node.hostname==n2] } }`,
    });
    const { status, stderr } = await project.deploy(onN2);
    expect([status, hosts()]).toEqual([1, ["n1"]]);
    await runAdvice(stderr, "service relocate", skep, { NODE: "n2" });
    await deploy(onN2, "");
    expect(hosts()).toEqual(["n2"]);
  });

  test("also for `skep run`, whose writes the first deployment finds", async () => {
    const hostOfRun = async (): Promise<string[]> => {
      const known = new Set(project.state.tasks().map(({ id }) => id));
      await run("run -d web true");
      const added = project.state.tasks().filter(({ id }) => !known.has(id));
      return added.map(({ nodeId }) => nodeHostname(project.state.node(nodeId!)!));
    };
    for (const host of ["manager1", "n1", "n2"])
      await project.swarm.report(host, { ContainerOptions: {} });
    await deployOnN1(file({ other: "" }));
    project.folder.write("compose.yaml", file({ other: "", web: `${DATA}, pull_policy: missing` }));
    const [first = ""] = await hostOfRun();
    await run(
      `service create -d --no-resolve-image --replicas 9 --constraint node.hostname==${first} x`,
    );
    await deploy(file({ other: "", web: DATA }));
    expect([hosts(), await hostOfRun()]).toEqual([[first], [first]]);
  });
});

describe("the advice starts the task on another host", () => {
  test.each([
    ["node drain --plan n1", ""],
    ["node drain n1", ""],
    ["service ps --no-trunc myshop_web", "node drain n1"],
    ["service explain myshop_web", "node drain n1"],
    ["node rm --force n1", ""],
    ["service ps --no-trunc myshop_web", "node rm --force n1"],
    ["drill n1", ""],
  ])("of `%s` after `%s`", async (line, before) => {
    await deployOnN1(file({ web: DATA }));
    for (const { id } of project.state.nodes()) {
      const names = { memberId: id, nodeId: id, hostname: id, address: id };
      project.swarm.api.members.push({ ...names, role: "follower", reachability: "reachable" });
    }
    if (before !== "") await run(before);
    const { stderr, stdout } = await skep(line);
    const text = (stdout + stderr).replaceAll(/\s+/g, " ");
    expect(text).toContain("/srv/app");
    expect(hosts().filter((host) => host !== "n1")).toEqual([]);
    await runAdvice(text, "service relocate", skep, { NODE: "n2" });
    expect(hosts()).toEqual(["n2"]);
    await run("service update -d --force myshop_web");
    expect(hosts()).toEqual(["n2"]);
  });

  test("of a host that is down, and the task does not return with that host", async () => {
    await deployOnN1(file({ web: DATA }));
    await report("n1", "down");
    const remedies = findings().map(({ remedy }) => remedy);
    await runAdvice(remedies.join("\n"), "service relocate", skep, { NODE: "n2" });
    await report("n1", "ready");
    await run("service update -d --force myshop_web");
    expect(hosts()).toEqual(["n2"]);
  });

  test("only together with a named volume, which cannot leave alone", async () => {
    for (const host of ["n1", "n2"])
      await project.swarm.report(host, { Volumes: {}, VolumeDetails: {} });
    await deployOnN1(`${file({ web: 'volumes: ["/srv/app:/a", "data:/b"]' })}volumes: { data: }`);
    const { stderr } = await skep("volume move --stop --to n2 myshop_data");
    const relocated = await runAdvice(stderr, "service relocate", skep);
    expect(relocated.stderr).toContain("`skep volume move --stop --to n2 myshop_data`");
    expect(hosts()).toEqual([]);
  });

  test.each([
    ["--to n9 myshop_web", "n9"],
    ["myshop_web", "--to is required"],
    ["--to n2 load", "no directory or anonymous volume ties service load to a host"],
    ["--to n2 nothing", "nothing not found"],
    ["--from n2 --to manager1 myshop_web", "service myshop_web has no data on n2"],
  ])("but not for `%s`", async (words, error) => {
    await deployOnN1(file({ web: DATA }));
    await run("service create -d --no-resolve-image --name load load");
    const { status, stderr } = await skep(`service relocate ${words}`);
    expect(stderr).toContain(error);
    expect([status, hosts()]).toEqual([1, ["n1"]]);
  });
});

describe("tasks that share a directory run on one host", () => {
  const SHARING = {
    web: `${DATA}, deploy: { replicas: 3 }`,
    worker: 'volumes: ["/srv/app/jobs/:/jobs"]',
    backup: 'volumes: ["/srv:/srv:ro"]',
  };

  test("from the first deployment, and leave it only together", async () => {
    await deploy(file(SHARING));
    const all = (): string[] => Object.keys(SHARING).flatMap((name) => hosts(name));
    const [first = ""] = all();
    expect(all()).toEqual(Array(5).fill(first));
    const target = first === "n2" ? "n1" : "n2";
    const { stderr } = await skep(`service relocate --to ${target} myshop_worker`);
    expect(all()).toEqual(Array(5).fill(first));
    await runAdvice(stderr, "service relocate", skep);
    expect(all()).toEqual(Array(5).fill(target));
  });

  test("and a job that has ended does not return to its first host when the new one is removed", async () => {
    const withJob = (version: number): string =>
      `${file({ web: DATA }, version)}  once: { image: once, command: "${version}", ${DATA}, deploy: { mode: replicated-job } }`;
    await deployOnN1(withJob(1));
    await run("service relocate --to n2 myshop_once myshop_web");
    const removal = await run("node rm --force n2");
    const records = listRecords(project.state, "directories");
    expect(records.map(({ facts }) => facts.directories[0]?.hostname)).toEqual(["n2", "n2"]);
    await runAdvice(removal, "service relocate", skep, { NODE: "manager1" });
    await deploy(withJob(2));
    const { id } = project.state.serviceByName("myshop_once")!;
    const { nodeId } = project.state.tasksOfService(id).find(({ revision }) => revision === 2)!;
    expect([nodeHostname(project.state.node(nodeId!)!), ...hosts()]).toEqual([
      "manager1",
      "manager1",
    ]);
  });

  test("unless the replicas must spread, which the plan says", async () => {
    const spread = `${DATA}, deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }`;
    expect(await deploy(file({ web: spread }))).toContain(
      "its replicas on different hosts do not share /srv/app",
    );
    const [first = "", second = ""] = hosts();
    const drained = await run(`node drain ${first}`);
    expect(hosts()).toEqual([second]);
    const line = `service relocate --from ${first} --to ${second} myshop_web`;
    expect((await skep(line)).stderr).toContain("another replica");
    const free = ["manager1", "n1", "n2"].find((host) => host !== first && host !== second)!;
    await runAdvice(drained, "service relocate", skep, { NODE: free });
    expect(hosts()).toEqual([free, second]);
  });
});

test("the removal of a node names the directories of slots that no longer run", async () => {
  await deploy(
    file({
      web: `${DATA}, deploy: { replicas: 2, placement: { max_replicas_per_node: 1, constraints: [node.role==worker] } }`,
    }),
  );
  const [first = "", second = ""] = hosts();
  await run("service scale -d myshop_web=1");
  const [unused] = [first, second].filter((host) => !hosts().includes(host));
  expect(await run(`node drain ${unused}`)).not.toContain("/srv/app");
  expect(await run(`node rm --force ${unused}`)).toMatch(
    /loses the files of myshop_web\.\d in \/srv\/app/,
  );
});

test("the plan says that canaries of replicas that spread leave the directories behind", async () => {
  const spread = `${DATA}, deploy: { placement: { max_replicas_per_node: 1 }, update_config: { x-canary: 1 } }`;
  const warnings = await deploy(file({ web: spread }));
  const before = hosts();
  await deploy(file({ web: spread }, 2));
  await run("service promote -d myshop_web");
  expect(hosts()).not.toEqual(before);
  expect(warnings).toContain("a canary starts on another host");
});

describe("a task is free", () => {
  test.each([
    ['volumes: ["/srv/app:/data:ro"]'],
    ['volumes: ["/var/run/docker.sock:/s", "/dev/dri:/d", "/sys:/y", "/etc/localtime:/l"]'],
    [`${DATA}, x-directories: { shared: [/srv] }`],
    [`${DATA}, x-directories: { stay: false }`],
  ])("with %s", async (keys) => {
    expect(await deployOnN1(file({ web: keys }))).not.toContain("keeps its data");
    await report("n1", "down");
    expect(hosts()).toEqual([expect.not.stringMatching("n1")]);
  });

  test("under `stack deploy`", async () => {
    await project.swarm.deploy(file({ web: DATA }));
    await settle();
    const running = () => project.state.tasks().filter(({ desired }) => desired === "running");
    const { nodeId } = running()[0]!;
    await run(`node drain ${nodeId}`);
    expect(running()).toMatchObject([{ status: { state: "running" } }]);
    expect(running()[0]!.nodeId).not.toBe(nodeId);
  });

  test("on a network file system within the directory of another service", async () => {
    await deployOnN1(file({ files: 'volumes: ["/srv:/srv"]' }));
    await project.swarm.report("n2", { NetworkMounts: { "/srv/app": "cifs" } });
    await deploy(file({ files: 'volumes: ["/srv:/srv"]', web: DATA }));
    expect(hosts()).toEqual(["n2"]);
  });

  test("on a network file system, among the hosts that have mounted it", async () => {
    const mounted = { NetworkMounts: { "/srv": "nfs4" } };
    await project.swarm.report("n1", mounted);
    expect(await deploy(file({ web: DATA }))).not.toContain("keeps its data");
    expect(hosts()).toEqual(["n1"]);
    await project.swarm.report("n1", { NetworkMounts: {} });
    await run("service update -d --force --update-failure-action continue myshop_web");
    await run("node drain n1");
    expect(await run("service ps --no-trunc myshop_web")).toContain(
      "no network file system at /srv/app on 2 nodes",
    );
    await project.swarm.report("n2", mounted);
    await settle();
    expect(hosts()).toEqual(["n2"]);
  });
});

test("a task stays with a directory of a share that is a link to its host's own disk", async () => {
  for (const host of ["n1", "n2"])
    await project.swarm.report(host, { NetworkMounts: { "/srv": "nfs4" } });
  await deployOnN1(file({ web: DATA }));
  const use = { Slot: "myshop_web.1", Path: "/srv/app", UsedAt: "2026-01-01T00:00:00Z", Epoch: 0 };
  await project.swarm.report("n1", { DirectoryUses: [{ ...use, LinkedToDisk: true }] });
  expect(await run("node drain n1")).toContain("/srv/app");
  expect(hosts()).toEqual([]);
});

test("the tasks of a stack of release 0.5.0 stay where they run", async () => {
  const compose = file({ web: `${DATA}, deploy: { replicas: 2 }` });
  await deploy(compose.replace(DATA, `${DATA}, x-directories: { stay: false }`));
  const tasks = placedTasks("web").map(({ id }) => ({ id }));
  const [first = "", second] = hosts();
  expect(second).not.toBe(first);
  await run("service update -d --label-rm skep.directories.stay myshop_web");
  await project.swarm.api.store.update((tx) => {
    for (const { key, kind } of listRecords(tx.view, "directories")) removeRecord(tx, kind, key);
  });
  await report(first, "down");
  await report(first, "ready");
  expect(await deploy(compose)).toContain("have different files in /srv/app");
  expect(placedTasks("web")).toMatchObject(tasks);
  await deploy(file({ web: `${DATA}, deploy: { replicas: 2 }` }, 2));
  expect(hosts()).toEqual([first, second]);
});
