/** The records of a stack's deployments. */
import { type Static, Type } from "@sinclair/typebox";

import { Release } from "../docker-api/release.js";
import { Flag, Text, TextList, Uint64 } from "../docker-api/schema.js";
import { OutsideCause } from "./deployment.js";
import { BaselineFacts } from "./watch.js";

/** A problem names such a release while one of these services has its version. */
const UnfinishedRelease = Type.Union([
  /** The deployment ended while a service waited for this host. The changed services run, or will, without a watch. */
  Type.Object({ host: Text, services: TextList }),
  /** The deployment or the rollback has failed, but the release is not to blame. */
  Type.Object({ cause: OutsideCause, services: TextList }),
]);
export type UnfinishedRelease = Static<typeof UnfinishedRelease>;

export const RELEASE_KINDS = {
  /** The lease of the running deployment. Its key is the stack's name. `digest` identifies the stack's content before it. */
  deployment: Type.Object({
    id: Text,
    release: Release,
    digest: Text,
    renewals: Uint64,
    onlyPrepares: Type.Optional(Flag),
  }),
  /**
   * An input of the running deployment that never changes, such as an uploaded file. Its key is `STACK/PART`,
   * and its private part has the content. It is removed with the lease.
   */
  "deployment-part": Type.Object({ stack: Text, hasSecrets: Flag }),
  /**
   * Its key is `STACK/NUMBER`, and its private part has the specs of the services as compressed JSON.
   * `id` names its deployment, and `formerDigest` identifies the stack's content when the deployment began.
   */
  release: Type.Object({
    id: Type.Optional(Text),
    release: Release,
    digest: Text,
    formerDigest: Type.Optional(Text),
    /** The release has failed or was interrupted, but it still ran long afterwards, when the next deployment began. */
    isAccepted: Type.Optional(Flag),
    /** The release is an undo, and a user has chosen a version since. */
    isAcknowledged: Type.Optional(Flag),
    unfinished: Type.Optional(UnfinishedRelease),
    /** These migrations of the release were removed or replaced before they had started. */
    cancelledMigrations: Type.Optional(TextList),
    /** Why a rollback from this release needs a number, and until when. */
    guard: Type.Optional(Type.Object({ reason: Text, untilMs: Type.Optional(Type.Number()) })),
  }),
  /** What the watch compares the next release with. Its key is the stack's name. */
  "release-baseline": BaselineFacts,
  /** The routes that several services of a stack may have, and which gets the requests. Its key is the stack's name. */
  "route-owners": Type.Object({
    owners: Type.Array(Type.Object({ address: Text, service: Text })),
  }),
};
