// The whole command of a live drill, in real time. The agent only pretends to isolate its host.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { afterEach, beforeEach, expect, test } from "vitest";

import { MIN_AVAILABLE_LABEL } from "../../../shared/model/availability.js";
import { DrillFixture, SYNC_CHECK } from "../../setup/drill-fixture.js";
import { runSkep } from "../../setup/run-skep.js";

let cluster: DrillFixture;

beforeEach(async () => {
  cluster = await DrillFixture.start();
});

afterEach(async () => {
  await cluster.api[Symbol.asyncDispose]();
});

/** @param meanwhile what the cluster does once a1 is down */
async function drill(flags: readonly string[], meanwhile = () => Promise.resolve()) {
  cluster.agent = ({ url }, response) => {
    response.end("{}");
    if (url !== "/skep/v1/isolation") return;
    setTimeout(() => void cluster.setState("a1", "down").then(meanwhile), 3_000);
    setTimeout(() => void cluster.setState("a1", "ready"), 8_000);
  };
  const path = `${cluster.api.socketPath}.html`;
  const words = ["drill", "--live", "-y", "a1", "--duration=5s", `--report=${path}`, ...flags];
  return { ...(await runSkep(words, cluster.api)), report: readFileSync(path, "utf8") };
}

test("a run that has dropped its only URL is unchecked", { timeout: 60_000 }, async () => {
  await cluster.run("web", ["a2"], {}, { "skep.route": "*.shop.test:80" });
  const { report, status, stdout } = await drill([]);
  for (const text of [stdout, report])
    expect(text).toMatch(/a1 was lost: unchecked[^]*shop\.test is unchecked: it was not probed/);
  expect(status).toBe(0);
});

test(
  "members survive with another primary, and the result is JSON",
  { timeout: 60_000 },
  async () => {
    await using site = createServer((_request, response) => response.end());
    await once(site.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
    await cluster.runMembers(
      { [MIN_AVAILABLE_LABEL]: "2" },
      { Labels: { ...SYNC_CHECK, "skep.primary.port": "1" } },
    );
    await cluster.report("db", "a1", { role: { claim: "primary", rank: 1 } });
    const { status, stdout } = await drill([`--url=${url}`, "--format=json", "--strict"], () =>
      cluster.report("db", "a2", { role: { claim: "primary", rank: 2 } }),
    );
    expect(JSON.parse(stdout)).toMatchObject({
      Verdict: "survives",
      Findings: [{ Reason: expect.stringContaining("db.2 became the primary") }, { Subject: url }],
    });
    expect(status).toBe(0);
  },
);
