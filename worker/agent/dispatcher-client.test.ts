import { expect, test } from "vitest";

import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { closedAddress } from "../../test/setup/closed-address.js";
import { describeIf } from "../../test/setup/requirements.js";
import { UnreachableError } from "./agent-errors.js";
import { reachHost } from "./dispatcher-client.js";

const NOT_LINUX = process.platform === "linux" ? undefined : "it needs the routes of Linux";
/** TCP has no route to a broadcast address. */
const LOOPBACK_BROADCAST = "127.255.255.255:2377";
const { signal } = new AbortController();

test("a host that refuses the connection was reached", async () => {
  await expect(reachHost(await closedAddress(), signal)).rejects.toThrow(UnavailableError);
});

describeIf("a host without a route", NOT_LINUX, () => {
  test("is unreachable", async () => {
    await expect(reachHost(LOOPBACK_BROADCAST, signal)).rejects.toThrow(UnreachableError);
  });
});
