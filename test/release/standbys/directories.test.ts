// A project that keeps everything in directories, as published Compose files do, with `x-standby` in a second file.
// Each test goes on from the one before.
import { chownSync, mkdirSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, test } from "vitest";

import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { ProjectFolder } from "../../project-folder.js";
import { runAdvice } from "../../setup/advice.js";
import { describeWithLab } from "../../setup/requirements.js";

const USER = 1234;

const SERVICE = `x-service: &service
  image: skep/busybox:1
  pull_policy: never
  command: sleep 10000
  restart: always
  stop_signal: SIGKILL
  deploy: { update_config: { monitor: 1s } }
services:`;

const COMPOSE = `${SERVICE}
  app:
    <<: *service
    user: "${USER}"
    volumes: [./data:/data, ./conf:/conf, ./app.db:/app.db, ./app.yml:/app.yml, ./empty:/etc]
  proxy:
    <<: *service
    volumes: ["./data/uploads:/www:ro", /run/myshop/cache:/cache]
`;

describeWithLab("a project with directories", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 3, data: "ext4", dataSize: 4 });
  const folder = new ProjectFolder({
    "compose.yaml": COMPOSE,
    "skep.yaml": "x-standby: true",
    "data/uploads/photo": "\0photo",
    "conf/a.conf": "a1\n",
    "conf/b.conf": "b1\n",
    "app.db": "\0rows\n",
    "app.yml": "one\n",
  });
  afterAll(() => folder[Symbol.dispose]());

  /** @returns both outputs of a command line in the project's directory */
  async function shell(line: string): Promise<string> {
    const script = `cd "$0" || exit; export COMPOSE_FILE=compose.yaml:skep.yaml; ${line}`;
    const command = ["sh", "-c", script, folder.path] as const;
    const host = HOSTS.find((name) => cluster.lab.isOn(name))!;
    const { status, stderr, stdout } = await cluster.lab.exec(host, command);
    expect(status, `${line}: ${stdout}${stderr}`).toBe(0);
    return stdout + stderr;
  }

  const skep = (line: string) => shell(`skep ${line}`);
  const deploy = () => skep("deploy --resolve-image=never");
  const within = (service: string, script: string) =>
    skep(`exec -T myshop_${service} sh -ec '${script}'`);

  async function currentCopies(): Promise<ClusterVolume[]> {
    const copies = await cluster.get<ClusterVolume[]>("/skep/v1/volumes");
    return copies.filter(({ Role }) => Role === "current");
  }

  test("starts with the project's files, owners and modes", async () => {
    mkdirSync(join(folder.path, "empty"));
    folder.write("data/private", "\0", 0o600);
    for (const path of [
      "data",
      "data/private",
      "data/uploads",
      "conf",
      "app.db",
      "app.yml",
      "empty",
    ])
      chownSync(join(folder.path, path), USER, USER);
    await deploy();
    expect(await within("app", "stat -c %u:%a /data/private; cat /conf/* /app.yml")).toBe(
      `${USER}:600\na1\nb1\none\n`,
    );
    await within("app", "echo row >>/app.db; echo new >/data/uploads/new; touch /etc/own");
    await within("app", "rm /conf/b.conf; echo task >/conf/b.conf; echo own >/conf/own.conf");
    await within("proxy", "echo hit >/cache/hit");
    expect(await within("proxy", "cat /www/new; ls /www")).toBe("new\nnew\nphoto\n");
  });

  test("gets edited settings, and keeps what its tasks have written", async () => {
    folder.write("conf/a.conf", "a2\n");
    folder.write("conf/b.conf", "b2\n");
    folder.write("app.yml", "two\n");
    const output = await deploy();
    expect(output.match(/does not have your version of \S+/g)).toEqual([
      "does not have your version of conf/b.conf,",
    ]);
    expect(await within("app", "cat /conf/* /app.yml; tail -n 1 /app.db")).toBe(
      "a2\ntask\nown\ntwo\nrow\n",
    );
    await runAdvice(output, "exec -T myshop_app tee", async (line) => ({
      status: 0,
      stdout: await skep(line),
      stderr: "",
    }));
    expect(await within("app", "cat /conf/b.conf")).toBe("b2\n");
  });

  test("keeps a task's file that a release has adopted, when that release is rolled back", async () => {
    folder.write("conf/own.conf", "own\n");
    folder.write("conf/new.conf", "new\n");
    await deploy();
    await skep("rollback");
    expect(await within("app", "ls /conf")).toBe("a.conf\nb.conf\nown.conf\n");
  });

  test("has all of it on the standby after the loss of its host, and takes a release meanwhile", async () => {
    await within("app", "echo last >>/app.db; sync");
    const writtenMs = Date.now();
    await eventuallyPasses(async () => {
      const passedSeconds = (Date.now() - writtenMs) / 1000;
      const copies = await cluster.get<ClusterVolume[]>("/skep/v1/volumes?ages=1");
      const ages = copies
        .filter(({ Role }) => Role === "current")
        .map(({ Standby }) => Standby?.AgeSeconds ?? Infinity);
      expect(ages).toHaveLength(7);
      expect(Math.max(...ages)).toBeLessThan(passedSeconds);
    });
    const host = (await currentCopies())[0]!.Hostname as Host;
    await cluster.lab.off(host);
    await eventuallyPasses(async () => {
      expect(await within("app", "tail -n 2 /app.db; cat /conf/a.conf")).toBe("row\nlast\na2\n");
      expect(await within("proxy", "cat /www/new /cache/hit")).toBe("new\nhit\n");
    });
    folder.write("conf/a.conf", "a3\n");
    expect(await deploy()).not.toContain("no snapshot precedes");
    expect(await within("app", "cat /conf/a.conf")).toBe("a3\n");
    await cluster.lab.on(host);
    await cluster.converged();
  });

  test("finds the host that has a directory, and turns that into a volume although the client is killed", async () => {
    await cluster.run("host3", ["sh", "-c", "mkdir -p /run/old && echo old >/run/old/row"]);
    // The task ignores this signal, so the client is killed while the service stops.
    const old =
      "old: { <<: *service, volumes: [/run/old:/old], stop_signal: SIGTERM, stop_grace_period: 5s }";
    folder.write("compose.yaml", `${COMPOSE}  ${old}\n`);
    await deploy();
    await within("old", "echo bound >>/old/row");
    const killed = await shell(`skep volume convert /run/old & client=$!
      until skep service ps myshop_old | grep -q Shutdown; do kill -0 $client || exit; done
      kill -KILL $client; wait $client; echo "status $?"`);
    expect(killed).toMatch(/copy \/run\/old of host3[^]*status 137/);
    expect(killed).not.toContain("copied from");
    await eventuallyPasses(async () => {
      expect(await within("old", "grep /old /proc/self/mountinfo")).toContain(" btrfs ");
    });
    await within("old", "echo converted >>/old/row");
    await deploy();
    expect(await within("old", "cat /old/row")).toBe("old\nbound\nconverted\n");
    expect(await cluster.run("host3", ["cat", "/run/old/row"])).not.toContain("converted");
  });
});
