/**
 * Dispatches each change to the function that applies it. Each of them checks its preconditions and
 * throws a `ClusterError`.
 */
import type { Change, ChangeOf } from "../change.js";
import type { Draft } from "../draft.js";
import { allocateAttachment, putAttachment, removeAttachment } from "./attachment.js";
import { putBackup, removeBackup } from "./backup.js";
import { createCluster, updateCluster } from "./cluster.js";
import { putImage, removeImage } from "./image.js";
import { createNetwork, removeNetwork, updateNetwork } from "./network.js";
import {
  allocateNode,
  createNode,
  observeNode,
  removeNode,
  setManager,
  updateNode,
} from "./node.js";
import { putRecord, removeRecord } from "./record.js";
import { putRegistryCredential, removeRegistryCredential } from "./registry-credential.js";
import { CONFIGS, createFile, removeFile, SECRETS, updateFile } from "./secret.js";
import {
  allocateService,
  createService,
  observeRebalance,
  observeSchedule,
  observeUpdate,
  removeRevision,
  removeService,
  scaleService,
  updateService,
} from "./service.js";
import { allocateTask, assignTask, createTask, observeTask, removeTask, wantTask } from "./task.js";

type Apply = {
  readonly [Kind in Change["kind"]]: (draft: Draft, change: ChangeOf<Kind>) => void;
};

const APPLY: Apply = {
  "create-cluster": (draft, change) => {
    createCluster(draft, change.cluster);
  },
  "update-cluster": updateCluster,
  "create-node": (draft, change) => {
    createNode(draft, change.node);
  },
  "update-node": updateNode,
  "observe-node": observeNode,
  "remove-node": (draft, change) => {
    removeNode(draft, change.nodeId);
  },
  "set-manager": setManager,
  "allocate-node": allocateNode,
  "create-network": (draft, change) => {
    createNetwork(draft, change.network);
  },
  "update-network": updateNetwork,
  "remove-network": (draft, change) => {
    removeNetwork(draft, change.networkId);
  },
  "create-service": createService,
  "update-service": updateService,
  "allocate-service": allocateService,
  "observe-update": observeUpdate,
  "observe-rebalance": observeRebalance,
  "observe-schedule": observeSchedule,
  "scale-service": scaleService,
  "remove-service": (draft, change) => {
    removeService(draft, change.serviceId);
  },
  "remove-revision": removeRevision,
  "create-task": (draft, change) => {
    createTask(draft, change.task);
  },
  "allocate-task": allocateTask,
  "assign-task": assignTask,
  "want-task": wantTask,
  "observe-task": observeTask,
  "remove-task": (draft, change) => {
    removeTask(draft, change.taskId);
  },
  "put-attachment": (draft, change) => {
    putAttachment(draft, change.attachment);
  },
  "allocate-attachment": allocateAttachment,
  "remove-attachment": (draft, change) => {
    removeAttachment(draft, change.attachmentId);
  },
  "create-secret": (draft, change) => {
    createFile(draft, SECRETS, change.secret);
  },
  "update-secret": (draft, change) => {
    updateFile(draft, SECRETS, change.secretId, change);
  },
  "remove-secret": (draft, change) => {
    removeFile(draft, SECRETS, change.secretId);
  },
  "create-config": (draft, change) => {
    createFile(draft, CONFIGS, change.config);
  },
  "update-config": (draft, change) => {
    updateFile(draft, CONFIGS, change.configId, change);
  },
  "remove-config": (draft, change) => {
    removeFile(draft, CONFIGS, change.configId);
  },
  "put-registry-credential": (draft, change) => {
    putRegistryCredential(draft, change.registryCredential);
  },
  "remove-registry-credential": (draft, change) => {
    removeRegistryCredential(draft, change.credentialId);
  },
  "put-image": (draft, change) => {
    putImage(draft, change.image);
  },
  "remove-image": (draft, change) => {
    removeImage(draft, change.imageId);
  },
  "put-backup": (draft, change) => {
    putBackup(draft, change.backupRecord);
  },
  "remove-backup": (draft, change) => {
    removeBackup(draft, change.backupId);
  },
  "put-record": (draft, change) => {
    putRecord(draft, change.storedRecord);
  },
  "remove-record": (draft, change) => {
    removeRecord(draft, change.recordId);
  },
};

/** @throws ClusterError a precondition failed; the draft must then be rolled back. */
export function applyChange(draft: Draft, change: Change): void {
  const apply = APPLY[change.kind] as (draft: Draft, change: Change) => void;
  apply(draft, change);
}
