// The life of a site on hosts that boot Debian 13. Each test goes on from the one before.
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, afterEach, beforeAll, expect, test } from "vitest";

import { READ_BOOT_ID } from "../../../cli/cluster/host-scripts.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import {
  DebianHosts,
  EMULATED_LIMITS,
  HOST_LIMIT_MS,
  IS_EMULATED,
  KERNEL,
} from "../../e2e/debian-hosts/debian-hosts.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SUBNET } from "../../e2e/ssh-hosts.js";
import { CADDY } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { Ledger } from "./ledger.js";
import { IMAGE, NAMES, Site } from "./site.js";

const LONG = { timeout: 8 * HOST_LIMIT_MS };

const LOGINS = NAMES.map((name) => `admin@${name}`);
const CLUSTER_UP = ["cluster", "up", "--node=own", "--managers=1", ...LOGINS];
const LIBRARIES = "/usr/lib/$(uname -m)-linux-gnu";

/** logind cleans up 10 s after a user's last logout, and each further login begins that time again. */
const LOGOUT_MS = 15 * SECOND_MS;

/** Cleans as if the files were weeks old. The rules of packages still make their exceptions. */
const CLEAN_TEMPORARY_FILES = `touch /tmp/bait /var/tmp/bait
mkdir -p /run/tmpfiles.d
printf 'q /tmp 1777 root root 1s\\nq /var/tmp 1777 root root 1s\\n' >/run/tmpfiles.d/tmp.conf
sleep 2
systemd-tmpfiles --clean --remove
rm /run/tmpfiles.d/tmp.conf
test ! -e /tmp/bait
test ! -e /var/tmp/bait`;

/** A container can still read a file that was deleted on its host, but the engine cannot mount it again. */
const FIND_MOUNTED_FILES = `docker inspect --format '{{range .Mounts}}{{println .Source}}{{end}}' $(docker ps --quiet) |
xargs stat`;

/** needrestart then restarts the services that use replaced files, as it does by default on Ubuntu. */
const REINSTALL = `export DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=a
apt-get --yes --reinstall install docker.io containerd runc iptables nftables`;

interface Hog {
  readonly script: string;
  /** This command succeeds once a host has felt the task. */
  readonly evidence: string;
  readonly limits?: readonly string[];
}

const MEMORY_HOG = {
  script: `for i in $(seq 80); do dd if=/dev/zero bs=15M | sleep 1000 & sleep 0.3; done; wait`,
  evidence: "grep '^oom_kill [1-9]' /proc/vmstat || journalctl -u skepd | grep 'killed processes'",
};
const CPU_HOG = {
  script: "for i in $(seq 50); do while :; do :; done & done; wait",
  evidence: "awk '/^procs_running/ { exit $2 < 50 }' /proc/stat",
};
/** The manual advises this limit. Without `command`, a shell would end when a fork fails. */
const FORK_BOMB = {
  script: "exec 2>/dev/null; f() { while :; do command eval 'f &'; done; }; f",
  evidence: "grep '^max [1-9]' /sys/fs/cgroup/skep.slice/*/pids.events",
  limits: ["--limit-pids=100"],
};
/** This is longer than the watchdog's minute and than the limits of failure detection. */
const HOG_MS = 90 * SECOND_MS;

let hosts: DebianHosts;
let site: Site;
let oldLedger: Ledger;

function onAll(script: string): Promise<string[]> {
  return Promise.all(NAMES.map((name) => hosts.on(name, script)));
}

async function tasksAndDaemons(): Promise<unknown> {
  const daemons = await onAll("systemctl show -p Id,MainPID skepd docker containerd");
  return { daemons, tasks: await site.tasks() };
}

/** @param text is a problem's kind, or a part of its remedy. */
function untilProblem(text: string): Promise<void> {
  return eventuallyPasses(async () => {
    expect(await site.skep("problem", "ls", "--format=json")).toContain(text);
  }, HOST_LIMIT_MS);
}

describeIf("hosts that boot Debian", DebianHosts.obstacleTo(KERNEL) ?? condaObstacle(CADDY), () => {
  beforeAll(async () => {
    hosts = await DebianHosts.start(NAMES, KERNEL);
    site = new Site(hosts);
  }, LONG.timeout);

  afterEach(async ({ task }) => {
    if (task.result?.state === "fail")
      console.log(
        (await onAll("journalctl -n 60 -u skepd; journalctl -n 20 -p warning")).join("\n\n"),
      );
  });

  afterAll(() => hosts[Symbol.asyncDispose]());

  test("the ports of a host without libatomic are tested, and it gets no file", LONG, async () => {
    await hosts.on("host2", `mv ${LIBRARIES}/libatomic.so* /root/`);
    try {
      expect(await site.skep(...CLUSTER_UP, "--plan")).toContain("install Skep");
      const files = "find /usr /var/lib -name 'libatomic.so*' -o -name '*_Packages*'";
      expect(await hosts.on("host2", files)).toBe("");
    } finally {
      await hosts.on("host2", `mv /root/libatomic.so* ${LIBRARIES}/`);
    }
  });

  test("cluster up installs Docker and Skep", LONG, async () => {
    const output = await site.skep(...CLUSTER_UP);
    expect(output.match(/Debian GNU\/Linux 13.*: install Docker, install Skep/g)).toHaveLength(2);
    const cgroups = await onAll("docker info --format '{{.CgroupDriver}} {{.CgroupVersion}}'");
    expect(cgroups).toEqual(["systemd 2", "systemd 2"]);
    // The managers would name a host that lacks a program or the kernel's support for standbys.
    for (const name of NAMES)
      await eventuallyPasses(async () => {
        const [node] = JSON.parse(await site.skep("node", "inspect", name)) as Node[];
        expect(node?.Description.Pool).toEqual({});
      }, HOST_LIMIT_MS);
  });

  test("a site has a route, a published port, an overlay and a way out", LONG, async () => {
    if (IS_EMULATED) await site.skep("swarm", "update", ...EMULATED_LIMITS);
    await site.deploy();
    await site.untilItAnswers();
  });

  // This machine's kernel may lack IPsec. After these tests, all networks stay encrypted.
  if (IS_EMULATED) {
    test("a database's rows cross a trusted range in the clear", LONG, async () => {
      await Ledger.importImage(site);
      oldLedger = new Ledger("old", hosts, site);
      await oldLedger.deploy();
      expect(await oldLedger.isRowCaptured()).toBe(true);
    });

    test("in an untrusted range, a new stack's rows are encrypted", LONG, async () => {
      await site.skep("swarm", "update", "--untrusted-range-add", `${SUBNET}.0/24`);
      const ledger = new Ledger("new", hosts, site);
      await ledger.deploy();
      expect(await ledger.isRowCaptured()).toBe(false);
      expect(await site.skep("network", "inspect", "ingress")).toContain('"encrypted"');
      await site.expectAnswers();
      await site.skep("stack", "rm", "new");
    });

    test("the remedy encrypts the older networks, and ends no connection", LONG, async () => {
      const before = [await oldLedger.tasks(), await site.tasks()];
      await untilProblem("network update --encrypted old_default");
      await untilProblem("network update --encrypted site_default");
      const { stdout } = await hosts.ssh.skep.run(["status"]);
      for (const [, remedy = ""] of stdout.matchAll(/`skep (network update .*?)`/g))
        await site.skep(...remedy.split(" "));
      expect(await oldLedger.isRowCaptured()).toBe(false);
      await site.expectAnswers();
      expect([await oldLedger.tasks(), await site.tasks()]).toEqual(before);
      await site.skep("stack", "rm", "old");
    });
  }

  test("a secret survives a logout and the cleaning of temporary files", LONG, async () => {
    const before = await tasksAndDaemons();
    await onAll(`${CLEAN_TEMPORARY_FILES}\ninstall -o admin /dev/null /dev/shm/bait`);
    let pauseMs = 0;
    await eventuallyPasses(async () => {
      pauseMs += LOGOUT_MS;
      await sleep(pauseMs);
      await onAll("test ! -e /dev/shm/bait");
    }, HOST_LIMIT_MS);
    await onAll(FIND_MOUNTED_FILES);
    await site.expectAnswers();
    expect(await tasksAndDaemons()).toEqual(before);
  });

  if (IS_EMULATED)
    test("a service that takes all memory ends no daemon and no other task", LONG, async () => {
      await expectNoHarmFrom(MEMORY_HOG);
      await untilProblem("node.memory");
      await site.skep("service", "rm", "hog");
    });

  test("networks work after nftables.service has flushed the firewall", LONG, async () => {
    await onAll("nft add table inet bait; systemctl start nftables; ! nft list table inet bait");
    await site.untilItAnswers();
  });

  // Upgrades do not depend on the kernel, and packages are slow to install under emulation.
  if (!IS_EMULATED)
    test("an upgrade of Skep replaces no task", LONG, async () => {
      const before = await site.tasks();
      appendFileSync(join(hosts.ssh.laptop.share, "bundle/node/main.js"), "\n// Another build.\n");
      const output = await site.skep("cluster", "upgrade", "--node=own");
      expect(output.match(/: upgrade from /g)).toHaveLength(2);
      await site.expectAnswers();
      expect(await site.tasks()).toEqual(before);
    });

  if (!IS_EMULATED)
    test("the site works after an upgrade of the engine's packages", LONG, async () => {
      await onAll(REINSTALL);
      await onAll("apt-get --yes autoremove; which dockerd nft rsync conntrack btrfs");
      await site.untilItAnswers();
    });

  test("the site returns after cluster reboot, which was overdue", LONG, async () => {
    await onAll("touch --date '8 days ago' /run/reboot-required");
    await untilProblem("node.reboot");
    const before = await onAll(READ_BOOT_ID);
    await site.skep("cluster", "reboot");
    for (const bootId of await onAll(READ_BOOT_ID)) expect(before).not.toContain(bootId);
    await site.untilItAnswers();
  });

  test("the site returns after a power cut, with the last acknowledged write", LONG, async () => {
    await onAll("journalctl --sync");
    await site.skep("node", "update", "--label-add", "written=last", "host2");
    await hosts.cutPower();
    await hosts.switchOn(NAMES);
    await site.untilItAnswers();
    expect(await site.skep("node", "inspect", "--format={{.Spec.Labels.written}}", "host2")).toBe(
      "last",
    );
  });

  if (IS_EMULATED)
    test("the limits of all tasks are in force again", LONG, async () => {
      for (const limits of await onAll(
        "cd /sys/fs/cgroup/skep.slice; cat memory.max pids.max; ls -d docker-*",
      ))
        expect(limits).toMatch(/^\d+\n\d+\ndocker-/);
    });

  test("no problem remains, and skepd has never failed", LONG, async () => {
    await eventuallyPasses(async () => {
      const status: unknown = JSON.parse(await site.skep("status", "--format=json"));
      expect(status).toMatchObject({ Problems: [], Pending: [] });
    }, HOST_LIMIT_MS);
    await site.skep("cluster", "check");
    for (const journal of await onAll("journalctl --unit skepd --output cat")) {
      expect(journal).toContain("engine selected");
      expect(journal.match(/^.*("bug":true|Failed with result).*$/gm)).toBeNull();
    }
  });

  if (IS_EMULATED)
    test("a service that takes all CPU time ends no daemon and no other task", LONG, async () => {
      await expectNoHarmFrom(CPU_HOG);
      await site.skep("service", "rm", "hog");
    });

  if (IS_EMULATED)
    test("a fork bomb with a low limit ends no daemon and no other task", LONG, async () => {
      await expectNoHarmFrom(FORK_BOMB);
    });
});

/** Only a host with a kernel of its own keeps such a task from harming this machine. */
async function expectNoHarmFrom({ evidence, limits = [], script }: Hog): Promise<void> {
  const before = await tasksAndDaemons();
  const flags = ["--detach", "--mode=global", "--no-resolve-image", "--stop-signal=SIGKILL"];
  await site.skep(
    "service",
    "create",
    "--name=hog",
    ...flags,
    ...limits,
    IMAGE,
    "sh",
    "-c",
    script,
  );
  // Each login keeps an emulated host busy for about 10 s, so one login does all the waiting.
  await onAll(`until ${evidence}; do sleep 10; done`);
  await sleep(HOG_MS);
  expect(await tasksAndDaemons()).toEqual(before);
  await site.untilItAnswers();
}
