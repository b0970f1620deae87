// Tasks that mount the engine's socket, as Traefik, Portainer and cron jobs do, get Skep's API.
import { expect, test } from "vitest";

import { containersOf } from "../../e2e/cluster-containers.js";
import { eventually } from "../../e2e/eventually.js";
import { join } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { type ApiAnswer, callApi } from "../../setup/api-client.js";
import { describeWithEngine } from "../../setup/requirements.js";

const SOCKET = "/var/run/docker.sock";
const IMAGE = "skep/busybox:1";

describeWithEngine("the mounted engine socket", (engineSocket) => {
  const settings = { engine: "docker", engineSocket } as const;

  /** Creates a service on the host, and returns the pid of its task. */
  async function serveOn(manager: SkepdProcess, hostname: string): Promise<number> {
    const mount = `type=bind,source=${SOCKET},target=${SOCKET},readonly`;
    const create = ["service", "create", "-d", "--no-resolve-image", "--stop-signal", "SIGKILL"];
    const where = ["--name", hostname, "--constraint", `node.hostname==${hostname}`];
    await manager.docker.output([...create, ...where, "--mount", mount, IMAGE, "sleep", "10000"]);
    return eventually(`the task on ${hostname} runs`, async () => {
      const containers = await containersOf(engineSocket, await manager.clusterId());
      return containers.find(({ running }) => running)?.pid;
    });
  }

  /** Through the socket that the task has. */
  const askAs = (pid: number, path: string): Promise<ApiAnswer> =>
    callApi(`/proc/${pid}/root${SOCKET}`, { path });

  test("shows the cluster on managers, also while and after skepd is replaced", async () => {
    await using skepd = await SkepdProcess.init({ ...settings, hostname: "host-a" });
    const pid = await serveOn(skepd, "host-a");
    const services = async (): Promise<string[]> => {
      const { json } = await askAs(pid, "/services");
      return (json as { readonly Spec: { readonly Name: string } }[]).map(({ Spec }) => Spec.Name);
    };
    expect(await services()).toEqual(["host-a"]);
    await skepd.kill("SIGTERM");
    const meanwhile = services();
    await skepd.start();
    expect(await meanwhile).toEqual(["host-a"]);
    expect(await services()).toEqual(["host-a"]);
  });

  test("shows the host's containers on workers, and refuses requests about the cluster", async () => {
    await using manager = await SkepdProcess.init({ ...settings, hostname: "host-a" });
    await using worker = await SkepdProcess.start({ ...settings, hostname: "host-b" });
    await join(worker, manager);
    const pid = await serveOn(manager, "host-b");
    const { json } = await askAs(pid, "/containers/json");
    expect((json as { readonly Image: string }[]).map(({ Image }) => Image)).toContain(IMAGE);
    expect(await askAs(pid, "/services")).toMatchObject({
      status: 503,
      json: { message: expect.stringContaining("This node is not a swarm manager") },
    });
  });
});
