/** Records the samples `backup`, `clean` and `killed`: services, networks and nodes in every state. */
import { join } from "node:path";

import { eventually, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import type { StoredObject } from "../cluster-state.js";
import { startHost } from "../open-sample.js";
import { writeDescription } from "../releases.js";
import { skep } from "../skep-line.js";
import {
  addNode,
  createService,
  killDuringWrites,
  nodeIdOf,
  saveSample,
  settledState,
  SHORT_DELAYS,
  SLEEPER,
  untilService,
  untilStable,
  writeMany,
} from "./recording.js";

const ORPHAN_AFTER_MS = 60_000;

/** None has its default. */
const SETTINGS = `--task-history-limit 50 --snapshot-interval 300 --max-snapshots 1
  --log-entries-for-slow-followers 40 --election-tick 12 --heartbeat-tick 3
  --dispatcher-heartbeat 400ms --silence-limit 12s --session-limit 15s --engine-limit 20s
  --cert-expiry 2400h --back-off-first 500ms --back-off-free 20 --back-off-limit 30s
  --avoid-failures 9 --avoid-within 2m --placement-strategy spread --rebalance on-return
  --rebalance-parallelism 2 --rebalance-cool-down 3h --stop-patience 50s
  --orphan-after ${ORPHAN_AFTER_MS}ms`;

const NETWORK_COMMANDS = [
  "create --attachable --label of=all --opt com.docker.network.driver.mtu=1400 given",
  "create --subnet 198.51.100.0/25 --gateway 198.51.100.9 --ip-range 198.51.100.64/26 ranged",
  "create --internal --ipv6 --subnet 203.0.113.0/28 --subnet fd00:77::/64 both",
  "create --subnet 203.0.113.32/29 grown",
  "update --subnet-add 198.51.100.128/25 grown",
  "create removed",
  "rm removed",
];

const EVERY_FLAG = `--replicas 0 --container-label c=d --env "E=ä ö" --workdir /
  --hostname h-{{.Task.Slot}} --host db:192.0.2.1 --placement-pref spread=node.labels.zone
  --replicas-max-per-node 3 --reserve-cpu 0.01 --reserve-memory 4m --limit-cpu 1 --limit-memory 64m
  --limit-pids 100 --init --restart-window 10s --stop-signal SIGINT --update-parallelism 2
  --update-delay 10ms --update-max-failure-ratio 0.5 --update-order start-first
  --rollback-parallelism 3 --rollback-delay 20ms --rollback-monitor 200ms
  --rollback-failure-action continue --rollback-order start-first --rollback-max-failure-ratio 0.25
  --health-cmd true --health-interval 5s --dns 192.0.2.2 --dns-option debug --dns-search example.org
  --cap-add NET_ADMIN --cap-drop CHOWN --log-driver none --log-opt x=y --tty --read-only
  --sysctl net.core.somaxconn=99 --ulimit nofile=64:128 --oom-score-adj 7 --group users --user 1:1
  --mount type=volume,source=v,target=/v,readonly,volume-label=k=l
  --mount type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=1700
  --publish published=18081,target=81,protocol=udp`;

const ON_MANAGER = "--constraint node.labels.disk==ssd";

export async function recordSingleManager(folder: string): Promise<void> {
  const args = ["gpu=UUID1", "gpu=UUID2", "ssd=4"].map((one) => `--generic-resource=${one}`);
  const skepd = await startHost("manager", args);
  const pool = "--default-addr-pool 198.18.0.0/15 --default-addr-pool-mask-length 26";
  await skep(skepd, `swarm init --advertise-addr 127.0.0.1 --data-path-port 5789 ${pool}`);
  await skep(skepd, `swarm update ${SETTINGS}`);
  for (const role of ["worker", "manager"]) await skep(skepd, `swarm join-token --rotate ${role}`);
  const manager = { skepd, name: "manager", args, nodeId: await nodeIdOf(skepd) };
  const lost = await addNode(skepd, { name: "lost", role: "worker" });
  const drained = await addNode(skepd, { name: "drained", role: "worker" });
  const left = await addNode(skepd, { name: "left", role: "worker" });
  await skep(left.skepd, "swarm leave");
  await skep(skepd, `node update --label-add disk=ssd --label-add zone=a ${manager.nodeId}`);
  await skep(skepd, `node update --label-add disk=hdd --label-add zone=b ${lost.nodeId}`);
  for (const command of NETWORK_COMMANDS) await skep(skepd, `network ${command}`);
  const hostPort = "--publish published=18090,target=80,mode=host";
  await createService(skepd, "lost", `--constraint node.labels.disk==hdd ${hostPort}`);
  await lost.skepd.kill();
  await createUpdatedServices(skepd);
  await createOtherServices(skepd);
  await skep(skepd, `node update --availability drain ${drained.nodeId}`);
  await writeMany(skepd, 700);
  await drained.skepd.kill("SIGTERM");
  await untilOrphaned(skepd);
  await skep(skepd, "swarm update --orphan-after 240h");

  const state = await settledState(skepd);
  await skepd.skep.output(["swarm", "backup", join(folder, "backup.skep")]);
  writeDescription(join(folder, "backup"), { state });
  await skepd.kill("SIGTERM");
  await saveSample(join(folder, "clean"), [manager], { state });

  // From here on the log begins after a snapshot, and cannot be read without it.
  await skepd.start();
  await skep(skepd, "swarm init --force-new-cluster");
  await writeMany(skepd, 450);
  const later = await settledState(skepd);
  const acknowledged = await killDuringWrites(skepd);
  await saveSample(join(folder, "killed"), [manager], { state: later, acknowledged });
}

async function createUpdatedServices(manager: SkepdProcess): Promise<void> {
  const change = async (name: string, command: string): Promise<void> => {
    await skep(manager, `service ${command}`);
    await untilStable(manager, name);
  };
  await createService(manager, "web", `--replicas 2 --label team=a --env V=1 ${ON_MANAGER}`);
  for (const version of [2, 3, 4]) await change("web", `update -d --env-add V=${version} web`);
  for (const flags of ["", "--to 2"]) await change("web", `rollback -d ${flags} web`);
  for (const replicas of [4, 3]) await change("web", `scale -d web=${replicas}`);
  await change("web", "rebalance web");
  for (const action of ["pause", "rollback"]) {
    const name = `fails-to-${action}`;
    const flags = `--replicas 2 --update-failure-action ${action} --restart-condition none`;
    await createService(manager, name, `${flags} ${ON_MANAGER}`);
    await change(name, `update -d --entrypoint "sh -c" --args "'exit 7'" ${name}`);
  }
}

async function createOtherServices(manager: SkepdProcess): Promise<void> {
  const declare = (name: string, flags: string, command = SLEEPER): Promise<string> =>
    skep(manager, `service create -d --name ${name} ${flags} ${command}`);
  const completed = (name: string, count: number): Promise<void> =>
    untilService(manager, name, ({ ServiceStatus: tasks }) => tasks?.CompletedTasks === count);
  const once = `--restart-condition on-failure --restart-delay 100ms ${ON_MANAGER}`;
  const job = "--mode replicated-job --replicas 4 --max-concurrent 2";
  await declare("job", `${once} ${job}`, "busybox true");
  await declare("job-everywhere", `${once} --mode global-job`, "busybox true");
  await completed("job", 4);
  await completed("job-everywhere", 1);
  await skep(manager, "service update -d --force job");
  await completed("job", 4);
  await declare("fails", `${once} --restart-max-attempts 3`, 'busybox sh -c "exit 3"');
  await declare("waits", "--constraint node.labels.disk==none");
  await createService(manager, "everywhere", `--mode global ${ON_MANAGER}`);
  const resources = "--generic-resource gpu=1 --generic-resource ssd=2";
  await createService(manager, "given", `--replicas 2 ${resources}`);
  // Plain processes have no networks, but the addresses and ports of a service are stored.
  const networks = "--network name=given,alias=front --network ranged";
  await declare("reached", `${networks} --publish published=30080,target=80 --publish 81`);
  await declare("by-name", "--network both --endpoint-mode dnsrr");
  await declare("declared", `${SHORT_DELAYS} ${EVERY_FLAG}`);
  await createService(manager, "removed", "");
  await skep(manager, "service rm removed");
}

/** The nodes are down too, so that the state no longer changes. */
async function untilOrphaned(manager: SkepdProcess): Promise<void> {
  const states = async (path: string): Promise<unknown[]> =>
    (await manager.request<StoredObject[]>(path)).map(({ Status }) => Status?.State);
  const check = async (): Promise<true | undefined> => {
    const ready = (await states("/nodes")).filter((state) => state !== "down");
    return ready.length === 1 && (await states("/tasks")).includes("orphaned") ? true : undefined;
  };
  await eventually("a task is orphaned", check, ORPHAN_AFTER_MS + WAIT_TIMEOUT_MS);
}
