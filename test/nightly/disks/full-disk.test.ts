// A host whose small disk fills up with images: services keep running, and it recovers by itself.
import { beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { provideHostPrograms } from "../../../deploy/lab/provide-programs.js";
import type { ClusterUsage } from "../../../shared/docker-api/cluster-usage.js";
import type { Problem, ProblemList } from "../../../shared/docker-api/problem.js";
import { upTestLab } from "../../e2e/cluster/labs.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { labFolder } from "../../e2e/lab-traces.js";
import { PrivateRegistry, USER } from "../../e2e/private-registry.js";
import { skepOn } from "../../e2e/skep-on.js";
import type { CommandLine } from "../../setup/command-line.js";
import { describeWithLab } from "../../setup/requirements.js";

/** Two gigabytes, of which other data has most: three images fit before the disk counts as filling up. */
const DISK = { data: "ext4", dataSize: 2 } as const;
const OTHERS_MB = 1_450;
const IMAGE_MB = 50;
const VERSIONS = ["1", "2", "3", "4", "5"] as const;
/** Leaves 30 MB. */
const FILL = `
  free=$(df --output=avail -B1M . | tail -n 1)
  [ $free -le 30 ] || fallocate -l $((free - 30))M more-$(date +%N)`;
const NEVER = new AbortController().signal;
const SLEEP = ["sleep", "10000"];

describeWithLab("a disk that fills up", () => {
  const dir = labFolder();
  let lab: Laboratory;
  let registry: PrivateRegistry;
  let skep: CommandLine;

  beforeAll(async () => {
    await provideHostPrograms(DISK, { log: () => undefined, signal: NEVER });
    lab = await upTestLab({ dir, hosts: 1, managers: 1, ...DISK });
    registry = await PrivateRegistry.start(lab);
    skep = skepOn(lab.host("host1"));
    return async () => {
      await Laboratory.clear(dir);
    };
  });

  async function shell(script: string): Promise<string> {
    const { status, stdout, stderr } = await lab.exec("host1", ["sh", "-ec", script]);
    expect([status, stderr]).toEqual([0, expect.any(String)]);
    return stdout.trim();
  }

  /** Pushes the image, and removes it from the host. */
  async function publish(image: string): Promise<void> {
    await shell(`
      docker run --name made skep/busybox:1 sh -c '(echo ${image}; head -c ${IMAGE_MB}000000 /dev/zero) > /data'
      docker commit made ${image}
      docker container rm made
      docker push --quiet ${image}
      docker image rm ${image}`);
  }

  async function expectRunning(service: string, image: string): Promise<void> {
    await eventuallyPasses(async () => {
      const format = ["--format", "{{.Image}} {{.CurrentState}}"];
      const running = ["service", "ps", "--filter", "desired-state=running", ...format, service];
      expect(await skep.output(running)).toMatch(new RegExp(`^${image} Running`));
    });
  }

  const images = (): Promise<string> =>
    shell("docker image ls --format '{{.Repository}}:{{.Tag}}'");
  const containersOfWeb = (): Promise<string> =>
    shell(
      "docker ps --format '{{.ID}} {{.Names}}' --filter label=com.docker.swarm.service.name=web",
    );
  /** Data of other programs on the same disk. */
  const others = (script: string): Promise<string> =>
    shell(`cd ${lab.host("host1").dockerData}; ${script}`);

  test("unused images are removed, and a full disk gets no new tasks", async () => {
    const repository = `${registry.basic}/app`;
    await eventuallyPasses(async () => {
      await shell(
        `echo first | docker login --username ${USER} --password-stdin ${registry.basic}`,
      );
    });
    await skep.run(
      ["registry", "login", "--username", USER, "--password-stdin", registry.basic],
      "first",
    );
    for (const tag of ["idle", ...VERSIONS]) await publish(`${repository}:${tag}`);
    const create = ["service", "create", "--detach", "--no-resolve-image"];
    await skep.output([...create, "--name", "web", "skep/busybox:1", ...SLEEP]);
    await skep.output([...create, "--name", "idle", `${repository}:idle`, ...SLEEP]);
    await expectRunning("web", "skep/busybox:1");
    await expectRunning("idle", `${repository}:idle`);
    await skep.output(["service", "scale", "--detach", "idle=0"]);
    const web = await containersOfWeb();
    expect(web).toMatch(/^\w+ web\.1\.\w+$/);
    await others(`fallocate -l ${OTHERS_MB}000000 other-data`);

    await skep.output([...create, "--name", "app", `${repository}:idle`, ...SLEEP]);
    for (const version of VERSIONS) {
      const image = `${repository}:${version}`;
      const update = ["service", "update", "--detach", "--no-resolve-image", "--image", image];
      await skep.output([...update, "--stop-grace-period", "0s", "app"]);
      await expectRunning("app", image);
    }
    // The disk is checked every few seconds.
    await eventuallyPasses(async () => {
      expect((await images()).split("\n")).not.toContain(`${repository}:1`);
    });
    const kept = (await images()).split("\n");
    expect(kept).toEqual(
      expect.arrayContaining([
        `${repository}:idle`,
        `${repository}:${VERSIONS.at(-1)}`,
        "skep/busybox:1",
      ]),
    );

    await eventuallyPasses(async () => {
      // Again after each image that is removed.
      await others(FILL);
      const node = await skep.output([
        "node",
        "inspect",
        "--format",
        "{{json .Description}}",
        "self",
      ]);
      expect(node).toContain("is more than 95% full");
    });
    await skep.output([...create, "--name", "late", "skep/busybox:1", ...SLEEP]);
    await eventuallyPasses(async () => {
      const errors = ["service", "ps", "--no-trunc", "--format", "{{.Error}}", "late"];
      expect(await skep.output(errors)).toContain("no suitable node (disk full on 1 node)");
    });
    await others("rm other-data more-*");
    await expectRunning("late", "skep/busybox:1");
    expect(await containersOfWeb()).toBe(web);
  });

  async function get<Body>(path: string): Promise<Body> {
    const { skepSocket } = lab.host("host1");
    return JSON.parse(
      await shell(`curl -sf --unix-socket ${skepSocket} http://localhost/skep/v1/${path}`),
    ) as Body;
  }

  async function problem(kind: string): Promise<Problem | undefined> {
    const { Open, Pending } = await get<ProblemList>("problems");
    return [...Open, ...Pending].find(({ Kind }) => Kind === kind);
  }

  const problemWith = (kind: string, cause: string): Promise<Problem> =>
    eventually(cause, async () => {
      const found = await problem(kind);
      return found?.Cause.includes(cause) === true ? found : undefined;
    });

  /** The laboratory's hosts have no sudo, and need none. */
  const commandsOf = ({ Remedy }: Problem): string[] => Remedy.match(/(?<=`sudo )[^`]+/g) ?? [];

  test("a disk that the user's images fill is a problem, which its remedy closes", async () => {
    await shell(`
      docker run --name made skep/busybox:1 sh -c 'head -c 120000000 /dev/zero > /data'
      docker commit made`);
    const { Nodes } = await get<ClusterUsage>("usage");
    expect(Nodes[0]?.Usage?.Disks).toHaveLength(1);
    const { TotalBytes, UsedBytes } = Nodes[0]!.Usage!.Disks![0]!;
    await others(`fallocate -l ${Math.round(0.92 * TotalBytes) - UsedBytes} other-data`);
    const commands = commandsOf(await problemWith("node.disk", "is nearly full"));
    await shell(commands.join("\n").replace("CONTAINER", "made"));
    await eventuallyPasses(async () => expect(await problem("node.disk")).toBeUndefined());
    await others("rm other-data");
  });

  test("a lack of inodes is a problem, whose remedy finds the volume", async () => {
    await shell("docker volume create sessions");
    await others("cd volumes/sessions/_data; seq $(($(stat -fc %d .) * 92 / 100)) | xargs touch");
    const [listing] = commandsOf(await problemWith("node.disk", "has few inodes left"));
    expect(await shell(listing!)).toContain("volumes/sessions");
    await shell("docker volume rm sessions");
  });

  test("a reboot that has been due for a week is a problem", async () => {
    await shell("touch --date 2020-01-02T12:00Z /run/reboot-required");
    await problemWith("node.reboot", "Host host1 has needed a reboot since 2020-01-02");
  });
});
