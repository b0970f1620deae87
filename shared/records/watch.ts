/** What the cluster remembers in order to judge a release after it is live. Times are on the wall clock. */
import { type Static, Type } from "@sinclair/typebox";

import { Flag, Text, TextList, Uint64 } from "../docker-api/schema.js";

const WatchedService = Type.Object({
  name: Text,
  /** The release that changed the service. It is an earlier one if the watch of that release was cut short. */
  changedIn: Uint64,
  /** The last release without this change. The first release of a stack has none. */
  former: Type.Optional(Uint64),
  durationMs: Type.Number(),
});
export type WatchedService = Static<typeof WatchedService>;

const WatchedHosts = Type.Object({
  /** The ids of the nodes that are not ready, or are drained. */
  absent: TextList,
  /** The ids of the nodes whose disk is full. */
  full: Type.Optional(TextList),
  /** The last host that entered or left one of these lists, and when the services had their tasks again. */
  change: Type.Optional(
    Type.Object({
      hostname: Text,
      isOfDisk: Type.Optional(Flag),
      recoveredAtMs: Type.Optional(Type.Number()),
    }),
  ),
});
export type WatchedHosts = Static<typeof WatchedHosts>;

/** How a release has failed its watch. `percentage` is the share of the route's requests that failed. */
const Symptom = Type.Union([
  Type.Object({ kind: Type.Literal("crashes"), service: Text }),
  Type.Object({ kind: Type.Literal("errors"), address: Text, percentage: Type.Number() }),
]);
export type Symptom = Static<typeof Symptom>;

/** The state of an operation of the kind `watch`. */
export const WatchState = Type.Object({
  /** The number of the watched release. */
  number: Uint64,
  /** Whether Skep rolls the release back if it fails. */
  undoes: Flag,
  services: Type.Array(WatchedService),
  hosts: WatchedHosts,
  /** When the release became live, or began to wait for its canaries, and the store's sequence number then. */
  sinceMs: Type.Number(),
  sequence: Uint64,
  /** They are stored when a live release fails. */
  symptoms: Type.Optional(Type.Array(Symptom)),
});
export type WatchState = Static<typeof WatchState>;

/** The state of the watch that follows the undo of a watched release. */
export const RetryState = Type.Object({
  /** The number of the undone release. */
  failed: Uint64,
  symptoms: Type.Array(Symptom),
  /** The store's sequence number when the undo ended. */
  sequence: Uint64,
  /** The former version has shown the same symptoms. */
  failsToo: Type.Optional(Flag),
});
export type RetryState = Static<typeof RetryState>;

/** The routes of a stack that answer with errors even without a new release. Most stacks have none. */
export const BaselineFacts = Type.Object({
  routes: Type.Array(Type.Object({ address: Text, requests: Uint64, errors: Uint64 })),
});
export type BaselineFacts = Static<typeof BaselineFacts>;
