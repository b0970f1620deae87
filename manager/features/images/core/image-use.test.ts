import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import type { StoredImage } from "../../../../shared/model/stored-image.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import { checkCopiesRemain } from "../../../api/nodes/core/node-changes.js";
import type { StoreView } from "../../../store/core/view.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { planPush, type Push } from "./image-changes.js";
import { expiredImages, GRACE_MS, mayRead } from "./image-use.js";
import { blobsToKeep } from "./kept-blobs.js";

function imageOf(id: string, changes: Partial<StoredImage> = {}): StoredImage {
  const times = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
  const blobs = [{ digest: `layer-of-${id}`, size: 1 }];
  return { id, ...times, names: [], adminNames: [], blobs, platforms: [], holders: [], ...changes };
}

const nodeOf = (id: string, Role: string, state = "ready"): Node =>
  ({ id, spec: { Role }, manager: {}, status: { state } }) as unknown as Node;

/** The service `web` has had the image `old`, has `new` now, and has a task on the node `w`. */
function viewOf(images: readonly StoredImage[], nodes: readonly Node[] = []): StoreView {
  const revisions = ["old", "new"].map((id) => ({
    template: { ContainerSpec: { Image: `skep.internal/web:1@${id}` } },
  }));
  const empty = createMemoryStore({ clock: new ManualClock() }).store.committed;
  const own = {
    images: () => images,
    image: (digest: string) => images.find(({ id }) => id === digest),
    node: (nodeId: string) => nodes.find(({ id }) => id === nodeId),
    servicesWithTasks: () => ["web"],
    service: () => undefined,
    revisions: () => revisions,
    tasksOfNode: (nodeId: string) => (nodeId === "w" ? [{ serviceId: "web" }] : []),
  };
  return Object.assign(empty, own);
}

test("an image expires an hour after its last change, unless it has a name or a revision", () => {
  const view = viewOf([
    ...["old", "new", "unused"].map((id) => imageOf(id)),
    imageOf("named", { names: ["a:1"] }),
    imageOf("recent", { updatedAtMs: 1 }),
  ]);
  expect(expiredImages(view, GRACE_MS).map(({ id }) => id)).toEqual(["unused"]);
});

test("a referrer expires once its subject is gone", () => {
  const hex = "a".repeat(64);
  const signature = imageOf("signature", { names: [`a:sha256-${hex}.${"b".repeat(32)}`] });
  const signed = imageOf("new", { blobs: [{ digest: `sha256:${hex}`, size: 1 }] });
  expect(expiredImages(viewOf([signature, signed]), GRACE_MS)).toEqual([]);
  expect(expiredImages(viewOf([signature]), GRACE_MS)).toEqual([signature]);
});

test.each([
  ["w", "new", true],
  ["w", "old", true],
  ["w", "other", false],
  ["idle", "new", false],
])("the worker %s may read the image %s: %s", (node, id, isAllowed) => {
  const view = viewOf(["old", "new", "other"].map((one) => imageOf(one)));
  expect(mayRead(view, node as NodeId, `layer-of-${id}`)).toBe(isAllowed);
});

test("a manager with the only copy is demoted only if it is down", () => {
  const check = (first: Node, second: Node, holders: string[]) => () =>
    checkCopiesRemain(
      viewOf([imageOf("i", { holders: holders as NodeId[] })], [first, second]),
      first,
    );
  const [a, b] = [nodeOf("a", "manager"), nodeOf("b", "manager")];
  expect(check(a, b, ["a"])).toThrow("has the only copy of the image i");
  expect(check(a, nodeOf("b", "worker"), ["a", "b"])).toThrow("the only copy");
  expect(check(a, nodeOf("b", "manager", "down"), ["a", "b"])).toThrow("the only copy");
  expect(check(a, b, ["a", "b"])).not.toThrow();
  expect(check(nodeOf("a", "manager", "down"), b, ["a"])).not.toThrow();
});

test("a name is an administrator's only until an operator pushes another image under it", () => {
  const images = new Map<string, StoredImage>();
  const push = (digest: string, role: string): string[] => {
    const sent = { digest, name: "a:1", blobs: [], platforms: [], holders: [], by: { role } };
    for (const change of planPush(viewOf([...images.values()]), sent as unknown as Push))
      if (change.kind === "put-image") images.set(change.image.id, change.image);
    return [...images.values()].filter(({ adminNames }) => adminNames.length).map(({ id }) => id);
  };
  expect(push("one", "operator")).toEqual([]);
  expect(push("one", "admin")).toEqual(["one"]);
  expect(push("one", "operator")).toEqual(["one"]);
  expect(push("two", "operator")).toEqual([]);
});

test.each([
  ["it was demoted", "worker", "ready", ["layer-of-own"]],
  ["the other holder is down", "worker", "down", ["layer-of-own", "layer-of-both"]],
  ["its state is outdated", "manager", "ready", ["layer-of-own", "layer-of-both", "unlisted"]],
])("a former manager keeps what may exist nowhere else: %s", (_case, role, other, kept) => {
  const [a, b] = [nodeOf("a", role), nodeOf("b", "manager", other)];
  const images = [imageOf("own", { holders: [a.id] }), imageOf("both", { holders: [a.id, b.id] })];
  const onDisk = ["layer-of-own", "layer-of-both", "unlisted"];
  expect(blobsToKeep(viewOf(images, [a, b]), a.id, onDisk)).toEqual(kept);
  expect(blobsToKeep(undefined, a.id, onDisk)).toEqual(onDisk);
});
