/** Lets an `ApiFixture` answer as a follower, whose own server then plays the leader. */
import type { ApiManager } from "../../manager/api/api-host.js";
import { NoLeaderError } from "../../shared/errors/cluster-error.js";
import type { ApiFixture } from "./api-fixture.js";

/** @param travel lasts as long as a forwarded request is on its way */
export function actAsFollower(api: ApiFixture, travel: () => Promise<void>): void {
  let isLeader = false;
  const follower: Partial<ApiManager> = {
    isOnlyManager: false,
    writer: {
      update: (write, options) =>
        isLeader
          ? api.store.update(write, options)
          : Promise.reject(new NoLeaderError("this manager is not the leader")),
    },
    async forward(request) {
      await travel();
      isLeader = true;
      return api.server.handleForwarded(request).finally(() => (isLeader = false));
    },
  };
  Object.assign(api.host.manager(), follower);
}
