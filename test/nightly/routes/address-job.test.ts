// The shipped job for RFC 2136 keeps a name at the hosts that work. Each test goes on from the one before.
import { afterAll, beforeAll, expect, test } from "vitest";

import { formCluster } from "../../../deploy/lab/form-cluster.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import type { Knot } from "../../routes/knot.js";
import {
  JOB_STACK,
  prepareJob,
  RECORD_NAME,
  startKnotOn,
  tsigKey,
} from "../../routes/rfc2136-job.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 10 * 60_000 };
const JOB = `${JOB_STACK}_update`;

describeIf("an address job", condaObstacle(CADDY), () => {
  describeWithLab("on three managers, with Knot outside", () => {
    const cluster = useOwnLab({ hosts: 4 });
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    const without = (host: Host) => HOSTS.filter((one) => one !== host);
    const hasRecords = (type: string, addresses: readonly string[], name = RECORD_NAME) =>
      eventuallyPasses(async () => expect(await knot.lookUp(name, type)).toEqual(addresses));
    const pointsTo = (hosts: readonly Host[]) =>
      hasRecords(
        "A",
        hosts.map((host) => ADDRESS_OF[host]),
      );
    const lists = (pattern: RegExp) =>
      eventuallyPasses(async () => expect(await skep("router", "ls")).toMatch(pattern));
    /** A new job has no memory of earlier losses, which prolong each return. */
    const recreateJob = async () => {
      await skep("service", "rm", JOB);
      await skep(...deploy);
      await lists(/_update +applied/);
      await pointsTo(HOSTS);
    };
    let knot: Knot;
    let deploy: string[];

    beforeAll(async () => {
      const { lab } = cluster;
      knot = await startKnotOn(lab, "host4");
      for (const host of HOSTS) await importRouterImage(lab.host(host).dockerSocket);
      const { signal } = new AbortController();
      await formCluster(
        lab.hosts.slice(0, 3),
        3,
        { clock: systemClock, signal, timeoutMs: WAIT_TIMEOUT_MS },
        {},
      );
      deploy = await prepareJob(lab, HOSTS, knot, cluster.dir);
    }, LONG.timeout);
    afterAll(() => knot[Symbol.asyncDispose]());

    test("it runs only once there are routers", LONG, async () => {
      await skep(...deploy);
      await skep(...deploy);
      await lists(/_update +waiting +no healthy router has a public address/);
      expect(await skep("service", "ps", "--quiet", JOB)).toBe("");
      await skep(...createApp("web", ["--mode=global", `--route=${RECORD_NAME}:3000,tls=off`]));
      await pointsTo(HOSTS);
      await lists(new RegExp(`host2 +ready +healthy +${ADDRESS_OF.host2}`));
      await lists(new RegExp(`${JOB} +applied +${Object.values(ADDRESS_OF).join()} `));
      expect(await skep("service", "run", JOB)).toContain(Object.values(ADDRESS_OF).join(" "));
    });

    test("a wrong key is a failure, and the right one applies again", LONG, async () => {
      const rotate = (secret: string) =>
        cluster
          .skepOn("host1")
          .run(["secret", "rotate", "tsig_key", "-"], tsigKey({ ...knot.key, secret }));
      expect(await rotate(btoa("wrong"))).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(`address job ${JOB} is failing`),
      });
      await lists(/_update +failing .* non-zero exit/);
      expect(await rotate(knot.key.secret)).toMatchObject({ code: 0, stderr: "" });
      await lists(/_update +applied/);
    });

    test("a drain removes the records of both families, for all names", LONG, async () => {
      await skep(
        "node",
        "update",
        `--label-add=skep.public-address=${ADDRESS_OF.host2},2001:db8::2`,
        "host2",
      );
      await hasRecords("AAAA", ["2001:db8::2"], "any.apps.shop.test");
      await skep("node", "update", "--availability=drain", "host2");
      await pointsTo(without("host2"));
      await hasRecords("AAAA", [], "any.apps.shop.test");
      await skep("node", "update", "--availability=active", "host2");
      await pointsTo(HOSTS);
    });

    test("the record of a follower goes when it is off, and returns with it", LONG, async () => {
      await recreateJob();
      const follower = without(await cluster.leaderAmong(HOSTS)).at(-1)!;
      await cluster.lab.off(follower);
      await pointsTo(without(follower));
      await cluster.lab.on(follower);
      await pointsTo(HOSTS);
    });

    test("the same holds when the leader is cut off from its peers only", LONG, async () => {
      await recreateJob();
      const leader = await cluster.leaderAmong(HOSTS);
      for (const peer of without(leader)) await cluster.lab.cut(leader, peer);
      await pointsTo(without(leader));
      for (const peer of without(leader)) await cluster.lab.mend(leader, peer);
      await pointsTo(HOSTS);
    });
  });
});
