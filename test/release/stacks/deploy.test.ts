/** `skep deploy` with a real engine: what a container sees of shipped files, of its options and of its volumes. */
import { symlinkSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { containersOf } from "../../e2e/cluster-containers.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { imageWithVolume } from "../../e2e/image-with-volume.js";
import { sharedSkepd } from "../../e2e/shared-skepd.js";
import { ProjectFolder } from "../../project-folder.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeWithEngine } from "../../setup/requirements.js";

const DEPLOY = ["deploy", "--quiet", "--resolve-image=never", "-c"];

function service(keys: string): string {
  return `
services:
  web:
    image: skep/busybox:1
    command: sleep 10000
    stop_signal: SIGKILL
    network_mode: none
    pull_policy: never
    deploy: { update_config: { monitor: 1ms } }
${keys}`;
}

describeWithEngine("skep deploy", (engineSocket) => {
  const shared = sharedSkepd({
    engine: "docker",
    engineSocket,
    flags: ["--privileged-tasks=allow"],
  });

  async function runningContainer(): Promise<string> {
    const containers = await containersOf(engineSocket, await shared().clusterId());
    return containers.find(({ running }) => running)!.id;
  }

  async function within(script: string): Promise<string> {
    const exec = ["exec", await runningContainer(), "sh", "-c", script];
    return await dockerCommand(engineSocket)!.output(exec);
  }

  test("a shipped folder looks like its bind mount, follows a change, and outlasts a mistyped image", async () => {
    using folder = new ProjectFolder({
      "compose.yaml": service("    volumes: [./conf:/etc:ro]"),
      "conf/empty": "",
      "conf/sub/page": "first",
    });
    folder.write("conf/show", "#!/bin/sh\ncat /etc/empty /etc/link", 0o755);
    symlinkSync("sub/page", join(folder.path, "conf/link"));
    await shared().skep.output([...DEPLOY, folder.composeFile]);
    expect(await within("/etc/show")).toBe("first");
    // The engine adds three files, and what the image has there is hidden.
    expect(await within("echo /etc/*")).toBe(
      ["empty", "hostname", "hosts", "link", "resolv.conf", "show", "sub"]
        .map((name) => `/etc/${name}`)
        .join(" "),
    );
    expect(await within("touch /etc/new 2>&1 || true")).toContain("Read-only file system");

    folder.write("conf/sub/page", "second");
    await shared().skep.output([...DEPLOY, folder.composeFile]);
    expect(await within("/etc/show")).toBe("second");

    // The container is not stopped for an image that the host cannot get.
    const serving = await runningContainer();
    const mistyped = service("").replace("busybox:1", "busybox:mistyped");
    for (const compose of [mistyped, mistyped.replace("deploy: {", "deploy: { mode: global,")]) {
      folder.write("compose.yaml", compose);
      const { code, stderr } = await shared().skep.run([...DEPLOY, folder.composeFile]);
      expect(code).toBe(1);
      expect(stderr).toContain("cannot create its container (No such image: skep/busybox:mistyped");
      expect(await runningContainer()).toBe(serving);
    }
  });

  test("options reach the container, also after an update by the official CLI", async () => {
    const keys = `
    devices: ["/dev/zero:/dev/made-up:r"]
    shm_size: 3m
    tmpfs: ["/a:size=1m", "/b:uid=7"]
    security_opt: [no-new-privileges, systempaths=unconfined]
    pid: host
    ipc: private
    runtime: runc
    platform: linux/${process.arch.replace("x64", "amd64")}
    volumes: ["\${PROJECT}:/project:ro,z"]`;
    using folder = new ProjectFolder({ "compose.yaml": service(keys) });
    folder.write(".env", `PROJECT="${folder.path}"`);
    const { docker, skep } = shared();
    await skep.output([...DEPLOY, folder.composeFile]);
    const first = await runningContainer();
    await docker.output(["service", "update", "--quiet", "--env-add", "A=1", "myshop_web"]);
    expect(await runningContainer()).not.toBe(first);

    const mounts = await within("cat /proc/mounts");
    expect(mounts).toMatch(/ \/dev\/shm .*size=3072k/);
    expect(mounts).toMatch(/ \/a tmpfs .*size=1024k/);
    expect(mounts).toMatch(/ \/b tmpfs .*uid=7/);
    expect(mounts).not.toContain(" /proc/sys ");
    expect(await within("head -c 3 /dev/made-up | wc -c")).toBe("3");
    expect(await within("cat /proc/self/status")).toMatch(/NoNewPrivs:\s+1/);
    const format =
      "--format={{.HostConfig.PidMode}} {{.HostConfig.NetworkMode}} {{.HostConfig.Binds}}";
    expect(
      await dockerCommand(engineSocket)!.output(["inspect", format, await runningContainer()]),
    ).toBe(`host none [${folder.path}:/project:ro,z]`);
  });

  test("the data in an image's VOLUME outlasts a deployment, and can be given a name", async () => {
    const { skep } = shared();
    const image = await imageWithVolume(engineSocket);
    using folder = new ProjectFolder({});
    const deploy = (keys: string): Promise<string> => {
      folder.write("compose.yaml", service(keys).replace("skep/busybox:1", image));
      return skep.output([...DEPLOY, folder.composeFile]);
    };
    await deploy("");
    const first = await runningContainer();
    await within("echo order >/data/rows");
    await deploy("    environment: [V=2]");
    expect(await runningContainer()).not.toBe(first);
    expect(await within("cat /data/rows")).toBe("order");

    await skep.output(["service", "scale", "myshop_web=0"]);
    const [name = ""] =
      /^\w{64}(?= .* kept +anonymous at \/data)/m.exec(await skep.output(["volume", "ls"])) ?? [];
    const archive = join(folder.path, "data.tar");
    await skep.output(["volume", "backup", name, archive]);
    await skep.output(["volume", "restore", "myshop_rows", archive]);
    await deploy("    volumes: [rows:/data]\nvolumes: { rows: }");
    await skep.output(["service", "scale", "myshop_web=1"]);
    expect(await within("cat /data/rows")).toBe("order");
    await skep.output(["service", "scale", "myshop_web=0"]);
    await skep.output(["volume", "rm", name, "myshop_rows"]);
  });

  test("the pull policy never names itself as the reason for a missing image", async () => {
    const { docker, skep } = shared();
    await skep.output(["service", "create", "--detach", "--name=web", "--pull=never", "skep/none"]);
    await eventuallyPasses(async () => {
      expect(await docker.output(["service", "ps", "--no-trunc", "web"])).toContain(
        "No such image: skep/none:latest (its pull policy is never)",
      );
    });
  });
});
