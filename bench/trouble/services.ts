/** The troubles of services, routes, jobs and releases. */
import { SECOND_MS } from "../../shared/core/time.js";
import { assert } from "../../shared/errors/assert.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { withClients } from "../../test/routes/clients.js";
import { server, VISITED_PATH } from "../release/shop.js";
import { IDLE, IMAGE, NEVER, type Site } from "./site.js";
import type { Trouble } from "./trial.js";

const LAST_LINE = "cannot read the queue";
/** A database that has only just started gets more time to elect its primary. */
const ESTABLISHED_MS = 35 * SECOND_MS;
/** The hosts must also last until a person reacts. */
const REACTION_MS = 30 * SECOND_MS;

/** The update completes before the first crash. */
export const CRASH_LOOP: Trouble = {
  kind: "service.crashing",
  subject: "worker",
  async run(site, trial) {
    const crash = `until [ -e /site/poison ]; do sleep 1; done; mkdir -p /site/crashed; echo ${LAST_LINE}; exit 1`;
    await site.createService("worker", `[ "$BROKEN" ] || ${IDLE}; ${crash}`);
    await site.run("skep service update --quiet --env-add BROKEN=1 worker");
    site.write("poison");
    await trial.notice(await site.markedAtMs("crashed"));
    const logs = await site.run(trial.advised("skep service logs"));
    assert(logs.includes(LAST_LINE), "the logs show the cause");
    await site.run(trial.advised("skep service rollback"));
  },
  cleanUp: (site) => site.run("skep service rm worker"),
};

/** Later rounds switch the other hosts off, which would end such a task for good, and open a further problem. */
function neverRestarted({ manager }: Site): string {
  return `--restart-condition none --constraint node.hostname==${manager}`;
}

export const MISSING_REPLICA: Trouble = {
  kind: "service.replicas",
  subject: "mailer",
  async run(site, trial) {
    const failsOnce = `mkdir /site/exited && exit 1; ${IDLE}`;
    await site.createService("mailer", failsOnce, ["--detach", neverRestarted(site)]);
    await trial.notice(await site.markedAtMs("exited"));
    await site.run(trial.advised("skep service"));
  },
};

export const NO_PRIMARY: Trouble = {
  kind: "service.primary",
  subject: "database",
  async run(site, trial) {
    site.write("primary");
    await site.createService("database", "httpd -f -p 80 -h /site", [
      "--primary-path /primary --primary-port 80",
    ]);
    await systemClock.sleep(ESTABLISHED_MS, NEVER);
    site.remove("primary");
    await trial.notice(Date.now());
    await site.run(trial.advised("skep service"));
    // The commands only show the cause. A database elects its primary itself.
    site.write("primary");
  },
};

export const PAUSED_UPDATE: Trouble = {
  kind: "service.update",
  subject: "search",
  async run(site, trial) {
    await site.createService(
      "search",
      `[ "$BROKEN" ] || httpd -f -p 80; mkdir /site/refused; exit 1`,
      [
        "--ready-port 80",
        neverRestarted(site),
        "--update-order start-first --update-failure-action pause",
      ],
    );
    await site.run("skep service update --detach --env-add BROKEN=1 search");
    await trial.notice(await site.markedAtMs("refused"));
    await site.run(trial.advised("skep service rollback"));
  },
};

/** Only the visitors' path fails, so the update's own check of the route passes. */
export const FAILING_ROUTE: Trouble = {
  kind: "route.failing",
  subject: "orders",
  async run(site, trial) {
    const program = server(`process.env.BROKEN && request.url === "${VISITED_PATH}" ? 500 : 200`);
    const clients = await site.createWebApp("orders", 1, program);
    await site.run("skep service update --quiet --env-add BROKEN=1 orders");
    await withClients({ ...clients, path: VISITED_PATH }, async () => {
      await trial.notice(Date.now());
      await site.run(trial.advised("skep service"));
      // Only requests show that the route works again.
      await trial.waitUntilClosed(site);
    });
  },
};

export const UNDONE_RELEASE: Trouble = {
  kind: "release.undone",
  subject: "blog",
  async run(site, trial) {
    const deploy = "skep deploy --resolve-image never -c blog.yaml";
    writeStack(site, "blog", IDLE);
    await site.run(deploy);
    writeStack(site, "blog", "mkdir /site/released; exit 1");
    await site.run(`! ${deploy}`);
    await trial.notice(await site.markedAtMs("released"));
    await site.run(trial.advised("skep rollback"));
  },
};

/** The host returns before it is a problem itself. */
export const UNFINISHED_RELEASE: Trouble = {
  kind: "release.unfinished",
  subject: "wiki",
  async run(site, trial) {
    const deploy = "skep deploy --resolve-image never -c wiki.yaml";
    const constraints = ["node.hostname == host3"];
    writeStack(site, "wiki", IDLE, constraints);
    await site.run(deploy);
    await site.lab.off("host3");
    writeStack(site, "wiki", `echo new; ${IDLE}`, constraints);
    const sinceMs = Date.now();
    await site.run(`! ${deploy} --timeout 10s`);
    await site.lab.on("host3");
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep rollback"));
  },
  cleanUp: ({ lab }) => lab.on("host3"),
};

function writeStack(
  site: Site,
  name: string,
  script: string,
  constraints: readonly string[] = [],
): void {
  const app = {
    image: IMAGE,
    pull_policy: "never",
    command: ["sh", "-c", script],
    stop_signal: "KILL",
    volumes: [`${site.folder}:/site`],
    "x-directories": { shared: [site.folder] },
    deploy: { placement: { constraints } },
  };
  site.write(`${name}.yaml`, JSON.stringify({ name, services: { app } }));
}

/** Each task starts workers of 15 MB, which are smaller than any daemon, up to twice the memory of its host. */
export const LEAK: Trouble = {
  kind: "node.memory",
  subject: "leak",
  async run(site, trial) {
    const worker = `dd if=/dev/zero bs=15000000 count=1 | ${IDLE}`;
    const script = `mkdir /site/leaking; for i in $(seq 140); do ${worker} & sleep 0.3; done; wait`;
    await site.createService("leak", script, ["--detach --replicas 3 --replicas-max-per-node 1"]);
    await trial.notice(await site.markedAtMs("leaking"));
    await systemClock.sleep(REACTION_MS, NEVER);
    await site.run(trial.advised("skep service"));
  },
  cleanUp: (site) => site.run("skep service rm leak"),
};
