// A network of 256 addresses on real hosts is filled to the last one, mostly with virtual addresses,
// which need no containers.
import { expect, test } from "vitest";

import { COOLDOWN_MS } from "../../../manager/orchestration/allocator/core/cooldowns.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventually, eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { callApi } from "../../setup/api-client.js";
import { describeWithLab } from "../../setup/requirements.js";

const SUBNET = "10.72.0.0/24";
const ADDRESSES = 253;
const HOSTS = 3;
/** Of the service that is removed: its virtual address and its task's. */
const RELEASED = 2;
/** Tasks that find an address at first, and all that ask for one. */
const [FITTING, REPLICAS] = [6, 10];
const SERVICES_WITHOUT_TASKS = ADDRESSES - HOSTS - RELEASED - FITTING;
const SLEEP = ["sleep", "10000"];
const FULL = `network full is full: the ${ADDRESSES} addresses of ${SUBNET} are in use; add a subnet to it (skep network update --subnet-add CIDR full) or run fewer tasks on it`;

describeWithLab("a network that is filled completely", () => {
  const on = useOwnLab({ hosts: HOSTS, managers: 1 });

  async function createWithoutTasks(Name: string): Promise<void> {
    const ContainerSpec = { Image: "skep/busybox:1" };
    const TaskTemplate = { ContainerSpec, Networks: [{ Target: "full" }] };
    const body = { Name, TaskTemplate, Mode: { Replicated: { Replicas: 0 } } };
    const { skepSocket } = on.lab.host("host1");
    expect(await callApi(skepSocket, { path: "/services/create", body })).toMatchObject({
      status: 201,
    });
  }

  test(
    "further tasks report it, and run once an address is released",
    { timeout: 5 * COOLDOWN_MS },
    async () => {
      const running = async (service: string): Promise<number> => {
        const filters = encodeURIComponent(JSON.stringify({ service: [service] }));
        const tasks = await on.get<{ Status: { State: string } }[]>(`/tasks?filters=${filters}`);
        return tasks.filter(({ Status }) => Status.State === "running").length;
      };
      const expectRunning = (count: number): Promise<void> =>
        eventuallyPasses(async () => {
          expect(await running("rest")).toBe(count);
          const errors = await on.docker([
            "service",
            "ps",
            "--no-trunc",
            "--format",
            "{{.Error}}",
            "rest",
          ]);
          expect(errors.split("\n").filter((error) => error.includes(FULL))).toHaveLength(
            REPLICAS - count,
          );
        });

      await on.docker(["network", "create", "-d", "overlay", "--subnet", SUBNET, "full"]);
      await Promise.all(
        Array.from({ length: SERVICES_WITHOUT_TASKS }, (_, at) => createWithoutTasks(`s${at}`)),
      );
      await on.serve("leaving", ["--network", "full"], SLEEP);
      await eventuallyPasses(async () => expect(await running("leaving")).toBe(1));
      const flags = [
        "--network",
        "full",
        "--endpoint-mode",
        "dnsrr",
        "--replicas",
        String(REPLICAS),
      ];
      await on.serve("rest", flags, SLEEP);
      await expectRunning(FITTING);

      await on.docker(["service", "rm", "leaving"]);
      await eventually(
        "the released addresses are used",
        async () => ((await running("rest")) > FITTING ? true : undefined),
        COOLDOWN_MS + WAIT_TIMEOUT_MS,
      );
      await expectRunning(FITTING + RELEASED);
    },
  );
});
