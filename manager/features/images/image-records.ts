/** Writes the records of stored images. Every manager may ask for that, and the leader does it. */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { methodAt } from "../../../shared/rpc/protocol.js";
import type { Empty, UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { LeaderClient } from "../../leader/forward/leader-client.js";
import { CHANGES_PER_COMMAND_MAX } from "../../store/limits.js";
import type { StoreAccess } from "../../store/store-access.js";
import { type CopiesReport, planCopies, planPush, type Push } from "./core/image-changes.js";
import { expiredImages } from "./core/image-use.js";

const RECORD = {
  ...methodAt("/skep.images.v1.Images/Record"),
  callers: ["manager"],
} as unknown as UnaryMethod<Push, Empty>;

const REPORT_COPIES: UnaryMethod<CopiesReport, Empty> = {
  ...methodAt("/skep.images.v1.Images/ReportCopies"),
  callers: ["manager"],
};

export interface ImageRecordsOptions {
  readonly nodeId: NodeId;
  readonly store: StoreAccess;
  readonly leader: Pick<LeaderClient, "call">;
}

export class ImageRecords {
  readonly #options: ImageRecordsOptions;

  constructor(options: ImageRecordsOptions) {
    this.#options = options;
  }

  serveOn(leader: Pick<RpcServer, "unary">): void {
    leader.unary(RECORD, (push) => this.#record(push));
    leader.unary(REPORT_COPIES, (report) => this.#storeCopies(report));
  }

  /** @throws ClusterError */
  async record(request: Push): Promise<void> {
    const handleLocally = (): Promise<Empty> => this.#record(request);
    await this.#options.leader.call({ method: RECORD, request, handleLocally, idempotent: "yes" });
  }

  /** Says whether this manager has the whole content of an image. @throws ClusterError */
  async report(digest: string, copy: "held" | "lacking"): Promise<void> {
    const { leader, nodeId } = this.#options;
    const request = { nodeId, digest, isHeld: copy === "held" };
    const handleLocally = (): Promise<Empty> => this.#storeCopies(request);
    await leader.call({ method: REPORT_COPIES, request, handleLocally, idempotent: "yes" });
  }

  /** Only the leader can do this. @throws ClusterError */
  async removeExpired(): Promise<void> {
    await this.#options.store.update((tx) => {
      for (const { id } of expiredImages(tx.view, tx.atMs).slice(0, CHANGES_PER_COMMAND_MAX))
        tx.apply({ kind: "remove-image", imageId: id });
    });
  }

  async #record(push: Push): Promise<Empty> {
    if (push.digest === "") throw new InvalidArgumentError("the push names no image");
    await this.#options.store.update((tx) => {
      const isKnown = tx.view.image(push.digest)?.names.includes(push.name) === true;
      for (const change of planPush(tx.view, push)) tx.apply(change);
      const object = { objectType: "image", objectId: push.digest, objectName: push.name };
      const done = { action: "push", fields: "", outcome: "done", attempts: 1 } as const;
      if (!isKnown) tx.record({ ...push.by, ...object, ...done });
    });
    return {};
  }

  async #storeCopies(report: CopiesReport): Promise<Empty> {
    await this.#options.store.update((tx) => {
      for (const change of planCopies(tx.view, report)) tx.apply(change);
    });
    return {};
  }
}
