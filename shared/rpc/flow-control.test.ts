import type { ServerInterceptingCallInterface } from "@grpc/grpc-js";
import { expect, test } from "vitest";

import { pausePings } from "./flow-control.js";

test("paused pings are answered without being sent, until they are resumed", async () => {
  class Session {
    sent = 0;
    ping(_answered: (error: null) => void): boolean {
      return ++this.sent > 0;
    }
  }
  const session = new Session();
  const resume = pausePings({ stream: { session } } as unknown as ServerInterceptingCallInterface);
  expect(await new Promise((resolve) => session.ping(resolve))).toBeNull();
  expect(session.sent).toBe(0);
  resume();
  session.ping(() => undefined);
  expect(session.sent).toBe(1);
});
