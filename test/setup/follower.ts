/** Lets an `ApiFixture` answer as a follower, whose own server then plays the leader. */
import type { ApiManager } from "../../manager/api/api-host.js";
import type { HttpAnswer } from "../../manager/leader/forward/forward-rpc.js";
import { NoLeaderError } from "../../shared/errors/cluster-error.js";
import type { ApiFixture } from "./api-fixture.js";

/** Takes a forwarded request to the leader with `deliver`, which it may delay, repeat or leave out. */
export type Carrier = (
  deliver: () => Promise<HttpAnswer>,
  timeoutMs: number,
) => Promise<HttpAnswer>;

/** @param carry gets the requests of clients, but not the entries of the audit log */
export function actAsFollower(api: ApiFixture, carry: Carrier): void {
  let deliveries = 0;
  const follower: Partial<ApiManager> = {
    isOnlyManager: false,
    writer: {
      update: (write, options) =>
        deliveries > 0
          ? api.store.update(write, options)
          : Promise.reject(new NoLeaderError("this manager is not the leader")),
    },
    forward(request, timeoutMs) {
      const deliver = () => {
        deliveries += 1;
        return api.server.handleForwarded(request).finally(() => (deliveries -= 1));
      };
      return request.url.includes("/audit") ? deliver() : carry(deliver, timeoutMs);
    },
  };
  Object.assign(api.host.manager(), follower);
}
