// The README's file, with an application that starts slowly and exits at once on SIGTERM. Each test goes
// on from the one before.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { ADMIN_SOCKET } from "../../../shared/model/router.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { developerOn } from "../../e2e/developer.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { RELAXED_NODE_FLAGS } from "../../e2e/failure-detection.js";
import { RouteClient } from "../../routes/requests.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 10 * 60_000 };
const SLOW = { startSeconds: 20 };

/** `httpd` is a child of the shell, so the container ends with all its requests at the signal. */
const dockerfile = ({ listen = "3000", startSeconds = 2, status = "200 OK", version }: Release) => `
FROM skep/busybox:1
COPY answer /site/cgi-bin/index.cgi
ENV VERSION=${version} STATUS="${status}"
CMD ["sh", "-c", "trap exit TERM; (sleep ${startSeconds}; httpd -f -h /site -p ${listen}) & wait"]
`;

/**
 * The query is the number of seconds that the answer takes. `httpd` serves one request on a connection,
 * but does not say so for a script. Without the header, a router may send it another, which is lost.
 */
const ANSWER = `#!/bin/sh
sleep "\${QUERY_STRING:-0}"
printf 'Status: %s\\r\\nConnection: close\\r\\nContent-Length: %s\\r\\n\\r\\n%s' "$STATUS" "\${#VERSION}" "$VERSION"
`;

interface Release {
  readonly version: string;
  readonly service?: string;
  readonly listen?: string;
  readonly startSeconds?: number;
  readonly status?: string;
  readonly routePort?: number;
  readonly replicas?: number;
}

describeIf("deployments of a routed service", condaObstacle(CADDY), () => {
  describeWithLab("on three hosts", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 1 });
    const client = new RouteClient(cluster);
    const folder = join(cluster.dir, "shop");
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);

    function tryDeploy(release: Release) {
      const { replicas = 1, routePort = 3000, service = "web" } = release;
      const web = { build: ".", "x-route": `shop.test:${routePort}`, deploy: { replicas } };
      writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ services: { [service]: web } }));
      writeFileSync(join(folder, "Dockerfile"), dockerfile(release));
      return developerOn(cluster.lab, { engine: "host1" }).run([
        "deploy",
        "--prune",
        "-c",
        join(folder, "compose.yaml"),
      ]);
    }

    async function deploy(release: Release): Promise<string> {
      const { code, stderr, stdout } = await tryDeploy(release);
      expect(code, stdout + stderr).toBe(0);
      expect(stderr).not.toContain("shop.test");
      return stdout;
    }

    async function deployFails(release: Release, cause: RegExp): Promise<void> {
      expect(await tryDeploy(release)).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(cause),
      });
    }

    /** Routers do not repeat a POST. */
    async function order(to: string, seconds: number): Promise<string> {
      const { body, status } = await client.get(`https://shop.test/cgi-bin/index.cgi?${seconds}`, {
        to,
        flags: ["--data", "", "--max-time", "60"],
      });
      return `${status} ${body}`;
    }

    /** @returns the different answers to clients that always have requests under way at each router */
    async function answersDuring(change: () => Promise<unknown>): Promise<string[]> {
      const [answers, ended] = [new Set<string>(), new AbortController()];
      const clients = HOSTS.flatMap((host) =>
        [1, 3].map(async (seconds) => {
          while (!ended.signal.aborted) answers.add(await order(ADDRESS_OF[host], seconds));
        }),
      );
      await Promise.all([change().finally(() => ended.abort()), ...clients]);
      return [...answers].sort();
    }

    beforeAll(async () => {
      for (const { dockerSocket } of cluster.lab.hosts) await importRouterImage(dockerSocket);
      await skep("swarm", "update", ...RELAXED_NODE_FLAGS);
      mkdirSync(folder);
      writeFileSync(join(folder, "answer"), ANSWER, { mode: 0o755 });
    }, LONG.timeout);

    test("the site answers when the first deployment ends", LONG, async () => {
      expect(await deploy({ ...SLOW, version: "1" })).toMatch(
        /Stack shop can.*\nshop is now at release 1\nThe release is watched .*\nTo wait .*\nshop_web is routed at https:\/\/shop.test\n$/,
      );
      await client.trust();
      for (const host of HOSTS) expect(await order(ADDRESS_OF[host], 0)).toBe("200 1");
    });

    test("no request fails in an update of one replica", LONG, async () => {
      expect(await answersDuring(() => deploy({ ...SLOW, version: "2" }))).toEqual([
        "200 1",
        "200 2",
      ]);
    });

    test("no request fails in an update of three, or when they are scaled", LONG, async () => {
      const answers = await answersDuring(async () => {
        await deploy({ ...SLOW, version: "2", replicas: 3 });
        expect(await deploy({ version: "3", replicas: 3 })).toContain(
          "can do without any one host",
        );
        await deploy({ version: "3" });
      });
      expect(answers).toEqual(["200 2", "200 3"]);
    });

    test.each<[string, Release, RegExp]>([
      ["port in the route", { version: "3", routePort: 8080 }, /listens on port 3000, not on 8080/],
      [
        "address in the program",
        { version: "4", startSeconds: 0, listen: "127.0.0.1:3000" },
        /listens on 127\.0\.0\.1:3000 only/,
      ],
    ])(
      "a wrong %s fails with the cause, and the old version serves",
      LONG,
      async (_, release, cause) => {
        expect(await answersDuring(() => deployFails(release, cause))).toEqual(["200 3"]);
        for (const host of HOSTS) expect(await order(ADDRESS_OF[host], 0)).toBe("200 3");
      },
    );

    test("no request fails when program and route move to another port", LONG, async () => {
      const release = { version: "5", startSeconds: 0, listen: "4000", routePort: 4000 };
      const renameSocket = (from: string, to: string) =>
        cluster.lab.exec("host2", [
          "sh",
          "-ec",
          `cd /dev/shm/skep.router.*/caddy; mv ${from} ${to}`,
        ]);
      // The router of host2 cannot reload until the old task is about to stop.
      const reloadLate = async (): Promise<void> => {
        await eventuallyPasses(async () =>
          expect(await skep("service", "ps", "shop_web")).toMatch(/Shutdown +Running/),
        );
        await renameSocket("hidden", ADMIN_SOCKET);
      };
      await renameSocket(ADMIN_SOCKET, "hidden");
      const answers = await answersDuring(() => Promise.all([deploy(release), reloadLate()]));
      expect(answers).toEqual(["200 3", "200 5"]);
    });

    test("no request fails when the service is renamed, and that is undone", LONG, async () => {
      const release = { version: "7", service: "front", startSeconds: 5 };
      expect(await answersDuring(() => deploy(release))).toEqual(["200 5", "200 7"]);
      expect(await answersDuring(() => skep("rollback", "-p", "shop"))).toEqual(["200 5", "200 7"]);
    });

    test("the route returns from a renamed service that answers 503", LONG, async () => {
      const release = { version: "8", service: "front", startSeconds: 0, status: "503 Broken" };
      await deployFails(release, /answers 503.*was rolled back/s);
      await eventuallyPasses(async () => expect(await order(ADDRESS_OF.host2, 0)).toBe("200 5"));
      expect(await answersDuring(() => skep("rollback", "-p", "shop"))).toEqual(["200 5"]);
    });

    test("a stop waits for a request through a reload and a new leader", LONG, async () => {
      await skep("service", "update", "--quiet", "--stop-grace-period=30s", "shop_web");
      let answer: string | undefined;
      const answered = order(ADDRESS_OF.host2, 28).then((text) => (answer = text));
      await skep(
        "service",
        "update",
        "--detach",
        "--force",
        "--route-add=more.test:4000",
        "shop_web",
      );
      await eventuallyPasses(async () =>
        expect(await skep("service", "ps", "shop_web")).toMatch(/Shutdown +Running/),
      );
      await cluster.lab.kill("host1", "skepd");
      await cluster.lab.start("host1", "skepd");
      await eventuallyPasses(async () =>
        expect((await client.list()).Routes).toMatchObject([
          { State: "ready" },
          { State: "ready" },
        ]),
      );
      expect(answer, "the request is still under way").toBeUndefined();
      expect(await answered).toBe("200 5");
      await cluster.converged();
    });

    test("a deployment fails if the application answers 503", LONG, async () => {
      await deployFails(
        { version: "6", startSeconds: 0, status: "503 Service Unavailable" },
        /GET https:\/\/shop.test\/ answers 503, and the version before answered 200/,
      );
    });
  });
});
