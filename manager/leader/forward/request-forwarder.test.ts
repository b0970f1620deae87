import { expect, test } from "vitest";

import { NoLeaderError, UnimplementedError } from "../../../shared/errors/cluster-error.js";
import { type HttpRequest, REQUESTS } from "./forward-rpc.js";
import type { LeaderRequest } from "./leader-client.js";
import { RequestForwarder } from "./request-forwarder.js";

/** A leader that answers each request with its body. `sent` has the bodies of each call. */
function forwarderTo(batchError?: Error) {
  const sent: string[][] = [];
  const call = <Request, Response>(one: LeaderRequest<Request, Response>) => {
    const isBatch = one.method.path === REQUESTS.path;
    const requests = isBatch
      ? (one.request as { requests: HttpRequest[] }).requests
      : [one.request as HttpRequest];
    sent.push(requests.map(({ body }) => body));
    return isBatch && batchError ? Promise.reject(batchError) : one.handleLocally();
  };
  const forwarder = new RequestForwarder({ call }, ({ body }) =>
    Promise.resolve({ status: 200, contentType: "text/plain", body }),
  );
  const forward = async (body: string, url = "/services/create") =>
    (await forwarder.forward({ method: "POST", url, headers: {}, body }, 1_000)).body;
  return { forward, sent };
}

test("the requests of one turn share calls, and each gets its own answer", async () => {
  const { forward, sent } = forwarderTo();
  const bodies = Array.from({ length: 20 }, (_, number) => String(number));
  expect(await Promise.all(bodies.map((body) => forward(body)))).toEqual(bodies);
  expect(sent).toEqual([bodies.slice(0, 16), bodies.slice(16)]);
  expect(await forward("later")).toBe("later");
});

test("large requests, and those that may take long, have calls of their own", async () => {
  const { forward, sent } = forwarderTo();
  const large = "x".repeat(100_000);
  await Promise.all([forward("a"), forward(large), forward("b", "/swarm/update"), forward("c")]);
  expect(sent).toEqual([[large], ["b"], ["a", "c"]]);
});

test("a leader of an earlier release gets each request by itself", async () => {
  const { forward, sent } = forwarderTo(new UnimplementedError("no such method"));
  expect(await Promise.all([forward("a"), forward("b")])).toEqual(["a", "b"]);
  expect(sent).toEqual([["a", "b"], ["a"], ["b"]]);
});

test("any other error fails all requests of the call", async () => {
  const reason = new NoLeaderError("there is no leader");
  const { forward } = forwarderTo(reason);
  const failed = { status: "rejected", reason };
  expect(await Promise.allSettled([forward("a"), forward("b")])).toEqual([failed, failed]);
});
