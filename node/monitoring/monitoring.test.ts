import { get } from "node:http";
import { text } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import { Measurements } from "../../shared/metrics/measurements.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { createHost, temporaryFolder } from "../../test/test-host.js";
import { FEATURES } from "../features.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";
import { MetricsServer } from "./metrics-server.js";
import { Monitoring } from "./monitoring.js";

interface Answer {
  readonly status: number | undefined;
  readonly contentType: string | undefined;
  readonly body: string;
}

async function start(): Promise<{
  readonly host: NodeLifecycle;
  readonly request: (path: string) => Promise<Answer>;
}> {
  const measurements = new Measurements();
  const host = createHost(await temporaryFolder(), { measurements });
  const monitoring = new Monitoring({
    membership: host,
    features: FEATURES,
    measurements,
    clock: systemClock,
    logger: silentLogger,
  });
  onTestFinished(() => monitoring.close());
  const server = await MetricsServer.listen({ host: "127.0.0.1", port: 0 }, monitoring);
  onTestFinished(() => server.close());
  const request = (path: string): Promise<Answer> =>
    new Promise((resolve, reject) => {
      get({ port: server.port, path }, (response) => {
        const { headers, statusCode: status } = response;
        const contentType = headers["content-type"];
        text(response).then((body) => resolve({ status, contentType, body }), reject);
      }).on("error", reject);
    });
  return { host, request };
}

test("a host outside of a cluster is alive, not ready, and has metrics of its process", async () => {
  const { request } = await start();
  expect(await request("/healthz")).toMatchObject({ status: 200, body: "ok\n" });
  const ready = await request("/readyz");
  expect(ready).toMatchObject({ status: 503, body: "this host is not in a swarm\n" });
  const { body, contentType, status } = await request("/metrics");
  expect({ contentType, status }).toEqual({
    contentType: "text/plain; version=0.0.4; charset=utf-8",
    status: 200,
  });
  expect(body).toContain("\nskep_ready 0\n");
  expect(body).toMatch(/^process_resident_memory_bytes \d+$/m);
  expect(body).toContain("# HELP skep_raft_term Current term.\n# TYPE skep_raft_term gauge\n");
});

test("a leader is ready, and reports Raft, the cluster and its own tasks", async () => {
  const { host, request } = await start();
  await host.init({});
  expect(await request("/readyz")).toMatchObject({ status: 200, body: "ready\n" });
  const { body } = await request("/metrics");
  for (const line of [
    "skep_ready 1",
    'skep_raft_role{role="leader"} 1',
    "skep_raft_has_leader 1",
    'skep_nodes{state="ready"} 1',
    "skep_sessions 1",
    "skep_agent_connected 1",
    "skep_agent_sessions_total 1",
    "skep_engine_up 1",
    'skep_scheduler_pending_tasks{reason="resources"} 0',
  ])
    expect(body.split("\n")).toContain(line);
  expect(body).toMatch(/^skep_raft_commit_duration_seconds_count [1-9]\d*$/m);
  expect(body).toMatch(/^skep_raft_fsync_duration_seconds_count [1-9]\d*$/m);
  expect(body).toMatch(/^skep_loop_pass_duration_seconds_count\{loop="scheduler"\} [1-9]\d*$/m);
});

test("nothing else is served over TCP", async () => {
  const { request } = await start();
  for (const path of ["/", "/services", "/v1.41/info", "/metrics/x", "/constructor"])
    expect(await request(path)).toMatchObject({ status: 404 });
});

test("an address in use is reported", async () => {
  const monitoring = { accepts: () => false, handle: () => undefined };
  const first = await MetricsServer.listen({ host: "127.0.0.1", port: 0 }, monitoring);
  onTestFinished(() => first.close());
  const second = MetricsServer.listen({ host: "127.0.0.1", port: first.port }, monitoring);
  await expect(second).rejects.toThrow(`cannot serve metrics on 127.0.0.1:${first.port}`);
});
