/** All that the leader can have a node do with its volumes. */
import type { StandbyOrder } from "./standby/standby-orders.js";
import type {
  CopyOrder,
  CreateOrder,
  DiscardOrder,
  HoldOrder,
  RenameOrder,
} from "./volumes/volume-orders.js";

export type NodeOrder =
  | CopyOrder
  | CreateOrder
  | DiscardOrder
  | HoldOrder
  | RenameOrder
  | StandbyOrder;
