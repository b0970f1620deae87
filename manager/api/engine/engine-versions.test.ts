/** Old and new clients on a stand-in for Docker 29.0, which serves the API from 1.44 to 1.52. */
import { once } from "node:events";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { ApiFixture } from "../../../test/setup/api-fixture.js";

test("each request reaches the engine in the nearest version that it accepts", async () => {
  const paths: string[] = [];
  const engine = createServer(({ url = "" }, response) => {
    response.setHeader("api-version", "1.52");
    if (url.startsWith("/v1.")) paths.push(url.replace(/\?.*/, ""));
    const isVersion = url === "/version";
    response.end(
      isVersion ? JSON.stringify({ MinAPIVersion: "1.44" }) : url.includes("events") ? "" : "[]",
    );
  });
  const engineSocket = join(tmpdir(), `skep-engine-29-${process.pid}.sock`);
  await once(engine.listen(engineSocket), "listening");
  await using api = await ApiFixture.start({ engineSocket });
  for (const version of ["1.24", "1.47", "1.55"]) await api.get(`/v${version}/images/json`);
  await api.get("/v1.30/events?since=1&until=2");
  engine.close().closeAllConnections();
  expect(paths).toEqual([
    "/v1.44/images/json",
    "/v1.47/images/json",
    "/v1.52/images/json",
    "/v1.44/events",
  ]);
});
