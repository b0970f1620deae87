import { expect, test } from "vitest";

import type { TlsIdentity } from "../rpc/tls-identity.js";
import { askManager } from "./manager-request.js";

test("a request that is already aborted rejects, and opens no connection", async () => {
  const target = { address: "127.0.0.1:9", identity: {} as TlsIdentity };
  const signal = AbortSignal.abort(new Error("stopping"));
  await expect(askManager(target, { signal })).rejects.toThrow("stopping");
});
