/** Assignments and what they carry of the networks (`proto/dispatcher.proto`, `proto/node-networks.proto`). */
import type { AssignmentSet, TaskDependencies } from "../model/assignment.js";
import type { NodeNetworks } from "../model/node-networks.js";
import {
  type FieldRule,
  objectConverter,
  type ObjectRules,
  type WireObject,
} from "./object-codec.js";
import { TASK_RULES } from "./task-codec.js";

const NETWORK_RULES: ObjectRules = {
  "skep.dispatcher.v1.NodeNetworks": { optionalLists: ["keys"] },
  "skep.dispatcher.v1.OverlayNetwork": {
    fields: {
      ingress: flag("kind", "ingress", "overlay"),
      closed: flag("exit", "closed", "open"),
      encrypted: flag("encryption", "esp", undefined),
      acceptsBoth: flag("accepts", "both", undefined),
      attachable: flag("access", "attachable", undefined),
    },
  },
  "skep.dispatcher.v1.NetworkPeer": { fields: { lost: flag("node", "down", undefined) } },
  "skep.dispatcher.v1.NetworkEndpoint": {
    fields: {
      serving: flag("state", "serving", "silent"),
      attached: flag("kind", "attachment", undefined),
      standby: flag("role", "standby", undefined),
      lost: flag("node", "down", undefined),
      shutsDown: flag("shutsDown", true, undefined),
    },
  },
  "skep.dispatcher.v1.RoutedTask": { fields: { canary: flag("pool", "canary", "main") } },
  "skep.dispatcher.v1.IngressPort": {
    fields: { local: flag("spread", "local", "cluster") },
    optionalLists: ["hostAddresses"],
  },
};

const networksConverter = objectConverter<Omit<NodeNetworks, "underlay"> & FlatUnderlay>(
  "skep.dispatcher.v1.NodeNetworks",
  NETWORK_RULES,
);

interface FlatUnderlay {
  readonly underlayAddress: string;
  readonly underlayPort: number;
}

export const assignmentSetConverter = objectConverter<AssignmentSet>(
  "skep.dispatcher.v1.AssignmentSet",
  {
    ...TASK_RULES,
    "skep.dispatcher.v1.AssignmentSet": {
      optionalLists: ["secrets", "configs", "registryCredentials", "holds", "draining"],
      fields: {
        complete: flag("kind", "complete", "incremental"),
        networks: {
          property: "networks",
          read: (message) => nodeNetworksFromMessage(message as WireObject),
          write: (networks) => nodeNetworksToMessage(networks as NodeNetworks),
        },
      },
    },
  },
);

export const dependenciesConverter = objectConverter<TaskDependencies>(
  "skep.dispatcher.v1.Dependencies",
);

function nodeNetworksToMessage({ underlay, ...rest }: NodeNetworks): WireObject {
  const { address, port } = underlay;
  return networksConverter.toMessage({ ...rest, underlayAddress: address, underlayPort: port });
}

function nodeNetworksFromMessage(message: WireObject): NodeNetworks {
  const { underlayAddress, underlayPort, ...rest } = networksConverter.fromMessage(message);
  return { underlay: { address: underlayAddress, port: underlayPort }, ...rest };
}

/** A field that says yes or no, as a property with a value for either. */
function flag(property: string, yes: string | true, no: string | undefined): FieldRule {
  return { property, read: (value) => (value === true ? yes : no), write: (word) => word === yes };
}
