/** Finds and replaces an object of any type: for snapshots and for undoing a command. */
import type { ObjectOf, ObjectType, StoreEvent } from "./change.js";
import type { State } from "./state.js";

interface Access<T> {
  find(state: State, object: T): T | undefined;
  /** At least one of `before` and `after` is defined. */
  put(state: State, before: T | undefined, after: T | undefined): void;
}

const ACCESS: { readonly [Type in ObjectType]: Access<ObjectOf<Type>> } = {
  cluster: {
    find: (state) => state.cluster(),
    put: (state, before, after) => {
      state.setCluster(before, after);
    },
  },
  node: {
    find: (state, { id }) => state.node(id),
    put: (state, before, after) => {
      state.setNode(idOf(before, after), before, after);
    },
  },
  network: {
    find: (state, { id }) => state.network(id),
    put: (state, before, after) => {
      state.setNetwork(idOf(before, after), before, after);
    },
  },
  service: {
    find: (state, { id }) => state.service(id),
    put: (state, before, after) => {
      state.setService(idOf(before, after), before, after);
    },
  },
  revision: {
    find: (state, { serviceId, number }) => state.revision(serviceId, number),
    put: (state, before, after) => {
      const { serviceId, number } = (after ?? before) as ObjectOf<"revision">;
      state.setRevision(serviceId, number, after);
    },
  },
  task: {
    find: (state, { id }) => state.task(id),
    put: (state, before, after) => {
      state.setTask(idOf(before, after), before, after);
    },
  },
  attachment: {
    find: (state, { id }) => state.attachment(id),
    put: (state, before, after) => {
      state.setAttachment(idOf(before, after), before, after);
    },
  },
  secret: {
    find: (state, { id }) => state.secret(id),
    put: (state, before, after) => {
      state.setSecret(idOf(before, after), before, after);
    },
  },
  config: {
    find: (state, { id }) => state.config(id),
    put: (state, before, after) => {
      state.setConfig(idOf(before, after), before, after);
    },
  },
  registryCredential: {
    find: (state, { id }) => state.registryCredential(id),
    put: (state, before, after) => {
      state.setRegistryCredential(idOf(before, after), before, after);
    },
  },
  image: {
    find: (state, { id }) => state.image(id),
    put: (state, before, after) => {
      state.setImage(idOf(before, after), before, after);
    },
  },
  backup: {
    find: (state, { id }) => state.backup(id),
    put: (state, before, after) => {
      state.setBackup(idOf(before, after), before, after);
    },
  },
  record: {
    find: (state, { id }) => state.record(id),
    put: (state, before, after) => {
      state.setRecord(idOf(before, after), before, after);
    },
  },
};

export const OBJECT_TYPES = Object.keys(ACCESS) as readonly ObjectType[];

/** The state's object with the id of `object`. */
export function findObject(state: State, type: ObjectType, object: object): object | undefined {
  return accessTo(type).find(state, object);
}

export function addObject(state: State, type: ObjectType, object: object): void {
  accessTo(type).put(state, undefined, object);
}

export function undo(state: State, { type, before, after }: StoreEvent): void {
  accessTo(type).put(state, after, before);
}

/** The callers pass objects of this type. */
function accessTo(type: ObjectType): Access<object> {
  return ACCESS[type];
}

function idOf<Id>(
  before: { readonly id: Id } | undefined,
  after: { readonly id: Id } | undefined,
): Id {
  return ((after ?? before) as { readonly id: Id }).id;
}
