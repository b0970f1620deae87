import { expect, test } from "vitest";

import { ApiFixture } from "../../test/setup/api-fixture.js";

test("requests are counted by route, whatever their path", async () => {
  await using api = await ApiFixture.start();
  for (const path of ["/v1.41/nodes/one", "/nodes/two", "/swarm", "/skep/none/a", "/skep/none/b"])
    await api.get(path);
  await api.get("/containers/json");
  const { apiDurations, apiRequests } = api.measurements;
  const counts = (await apiRequests.get()).values.map(
    ({ labels, value }) => [...Object.values(labels), value] as const,
  );
  expect(counts).toEqual([
    ["GET", "/nodes/:id", 404, 2],
    ["GET", "/swarm", 200, 1],
    ["GET", "none", 404, 2],
    ["GET", "engine", 200, 1],
  ]);
  const routes = (await apiDurations.get()).values.filter(({ metricName }) =>
    metricName?.endsWith("_count"),
  );
  expect(routes.map(({ labels }) => labels.route)).toEqual(["/nodes/:id", "/swarm", "none"]);
});
