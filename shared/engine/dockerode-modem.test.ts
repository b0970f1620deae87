import type Docker from "dockerode";
import { expect, test } from "vitest";

import { dockerodeWith } from "./dockerode-modem.js";

test.each<[string, (docker: Docker) => Promise<unknown>, object]>([
  [
    "the configuration of a container is the body alone",
    (docker) => docker.createContainer({ name: "web", Env: ["SECRET=1"] }),
    { path: "/containers/create", query: { name: "web" }, body: { Env: ["SECRET=1"] } },
  ],
  [
    "filters are JSON",
    (docker) => docker.listContainers({ all: true, filters: { label: ["a"] } }),
    { method: "GET", query: { all: "true", filters: '{"label":["a"]}' }, headers: {} },
  ],
  [
    "a login is a header",
    (docker) => docker.createImage({ key: "login" }, { fromImage: "a" }),
    { query: { fromImage: "a" }, headers: { "x-registry-auth": "login" }, answer: "chunks" },
  ],
  [
    "the options of a request without a query are its body",
    (docker) => docker.getNetwork("n").connect({ Container: "c" }),
    { method: "POST", path: "/networks/n/connect", body: { Container: "c" } },
  ],
])("%s", async (_name, call, expected) => {
  const sent: object[] = [];
  await call(
    dockerodeWith((request, answer) => Promise.resolve(sent.push({ ...request, answer }))),
  );
  expect(sent).toHaveLength(1);
  for (const [field, value] of Object.entries(expected))
    expect(sent[0]).toHaveProperty(field, value);
});
