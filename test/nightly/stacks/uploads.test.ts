// The manual's files and commands for uploads. host1 is the manager, and host4 has the storage.
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, beforeAll, expect, test } from "vitest";

import { provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";
import { provideRestic } from "../../backups/restic-image.js";
import { CREDENTIALS, MINIO, StorageHost } from "../../backups/storage-host.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { ProjectFolder } from "../../project-folder.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const PAGES = ["docs/guides/data.md", "docs/reference/volume-details.md"];
const LONG = { timeout: patienceMs(6 * 60_000) };
const SSHFS = { name: "sshfs", packages: ["sshfs", "libfuse3-3", "libglib2.0-0"] };

/** It stores a new file twice a second. */
const WRITER = `
name: shop
services:
  web:
    image: skep/busybox:1
    pull_policy: never
    command: [sh, -c, 'while sleep 0.5; do touch /app/uploads/$$NODE-$$RANDOM$$RANDOM; done']
    environment: { NODE: "{{.Node.Hostname}}" }
    stop_signal: SIGKILL
    deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } }
`;
const LOCAL = "services: { web: { volumes: [uploads:/app/uploads] } }\nvolumes: { uploads: }";

/** This machine's Node.js with the SDK of AWS, which must not look for a metadata service. */
const WITH_SDK = `
name: bucket
services:
  web:
    image: skep/busybox:1
    pull_policy: never
    command: sleep 10000
    environment: { AWS_EC2_METADATA_DISABLED: "true" }
    stop_signal: SIGKILL
    volumes: [/lib:/lib:ro, /lib64:/lib64:ro, "${process.execPath}:/node:ro", "${ROOT}node_modules:/node_modules:ro"]
    deploy: { placement: { constraints: [node.role==worker] } }
`;

describeIf("the guide for uploaded files", condaObstacle(MINIO), () => {
  describeWithLab("on four hosts", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    let storage: StorageHost;
    /** Outside the hosts nothing is mounted there, so this process sees the bare folder. */
    let mountPoint: string;
    let exported: string;

    function block(containing: string): string {
      const blocks = PAGES.map((page) => readFileSync(join(ROOT, page), "utf8"))
        .join("")
        .split(/^```\w*\n/m);
      return blocks
        .find((text, index) => index % 2 === 1 && text.includes(containing))!
        .replaceAll("/mnt/share", mountPoint)
        .replace("https://s3.example.com", `http://${cluster.lab.host("host4").address}:9000`)
        .replace("~/skep-keys/uploads.ini", "./s3-credentials")
        .replace("YOUR_KEY_ID", CREDENTIALS.AWS_ACCESS_KEY_ID)
        .replace("YOUR_SECRET", CREDENTIALS.AWS_SECRET_ACCESS_KEY);
    }

    async function deploy(base: string, added: string): Promise<void> {
      using folder = new ProjectFolder({
        "compose.yaml": `${base}---\n${added}`,
        "s3-credentials": block("[default]"),
      });
      await skep("deploy", "-c", folder.composeFile);
    }

    async function mount(host: Host): Promise<void> {
      const root = await provideDebianPackages(SSHFS);
      const login = `IdentityFile=${storage.folder}/client,UserKnownHostsFile=${storage.folder}/known_hosts`;
      const script = `export PATH=$PATH:${await provideRestic()}
        LD_LIBRARY_PATH=$(echo ${root}/usr/lib/*-linux-gnu) setsid ${root}/usr/bin/sshfs -f -o allow_other,${login} \
          root@${cluster.lab.host("host4").address}:${exported} ${mountPoint} >/run/sshfs.log 2>&1 </dev/null &
        echo $! >/run/sshfs.pid`;
      await cluster.run(host, ["sh", "-c", script]);
      await eventuallyPasses(() =>
        cluster.run(host, ["sh", "-c", `cat /run/sshfs.log >&2; mountpoint ${mountPoint}`]),
      );
    }

    const filesOf = (host: Host) =>
      readdirSync(join(exported, "uploads")).filter((name) => name.startsWith(host)).length;

    async function expectWrites(host: Host): Promise<void> {
      const before = filesOf(host);
      await expect
        .poll(() => filesOf(host), { timeout: patienceMs(90_000) })
        .toBeGreaterThan(before);
      expect(readdirSync(mountPoint)).toEqual([]);
    }

    beforeAll(async () => {
      await skep("swarm", "init");
      const token = await skep("swarm", "join-token", "--quiet", "worker");
      for (const host of ["host2", "host3"])
        await cluster.skepOn(host).output(["swarm", "join", "--token", token, ADDRESS_OF.host1]);
      await skep("swarm", "update", "--silence-limit=10s");
      storage = new StorageHost(cluster.lab, "host4");
      [mountPoint, exported] = [join(cluster.lab.dir, "share"), join(storage.folder, "exported")];
      for (const folder of [mountPoint, exported]) mkdirSync(folder);
      await storage.startSftp();
    }, LONG.timeout);

    afterAll(() => storage[Symbol.asyncDispose]());

    test("a file in a bucket outlives the host that stored it", LONG, async () => {
      const call = (code: string) => {
        const script = `const s3 = new (require("@aws-sdk/client-s3").S3)(), file = { Bucket: "uploads", Key: "a" }; ${code}`;
        return skep("exec", "bucket_web", "/node", "--eval", script);
      };
      await storage.startS3("http");
      await deploy(WITH_SDK, block("AWS_REGION"));
      await call('s3.createBucket(file).then(() => s3.putObject({ ...file, Body: "photo" }))');
      const host = await skep("service", "ps", "--format={{.Node}}", "bucket_web");
      await cluster.lose(host as Host);
      await eventuallyPasses(async () => {
        expect(await call("s3.getObject(file).then(({ Body }) => Body.pipe(process.stdout))")).toBe(
          "photo",
        );
      });
      await cluster.lab.mend(host);
      await skep("swarm", "update", "--silence-limit=10s");
      await skep("stack", "rm", "bucket");
    });

    test("files move into a share, but not under the former volume's name", LONG, async () => {
      await deploy(WRITER, LOCAL);
      await expect(cluster.run("host1", ["sh", "-c", block("install -d")])).rejects.toThrow();
      for (const host of HOSTS) await mount(host);
      await cluster.run("host1", ["sh", "-c", block("install -d")]);
      const sameName = block("x-shared").replaceAll("shared-uploads", "uploads");
      await expect(deploy(WRITER, sameName)).rejects.toThrow("with other options");

      await skep("service", "scale", "shop_web=0");
      for (const host of HOSTS) {
        await cluster.run(host, ["sh", "-c", block("cp -a")]);
        expect(filesOf(host)).toBeGreaterThan(0);
      }
      await deploy(WRITER, block("x-shared"));
      for (const host of HOSTS) await expectWrites(host);
    });

    test("after a reboot, no task runs until the share is mounted", LONG, async () => {
      await cluster.lab.off("host3");
      await cluster.lab.on("host3");
      await eventuallyPasses(async () => {
        expect(await skep("service", "ps", "--no-trunc", "shop_web")).toMatch(
          /share\/uploads.*no such file/,
        );
      });
      expect(await skep("service", "ls", "--format={{.Replicas}}")).toMatch(/^2\/3/);
      await mount("host3");
      await expectWrites("host3");
    });

    test("a task with a dead mount is replaced", LONG, async () => {
      await cluster.run("host2", [
        "sh",
        "-c",
        `kill -9 $(cat /run/sshfs.pid); umount -l ${mountPoint}`,
      ]);
      await mount("host2");
      await expectWrites("host2");
    });
  });
});
