/**
 * The leader's loop that maintains the services of the router and of the floating addresses. They
 * exist as long as any service has a route.
 */
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import { DEFAULT_ROUTER_IMAGE } from "../../../shared/model/router.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { createRecord, removeRecord } from "../../store/records/write-records.js";
import type { Transaction } from "../../store/store-access.js";
import { changesRoutes } from "./core/claimed-routes.js";
import { defaultRouterImage, IMAGE_RECORD } from "./core/router-image.js";
import { planFloating } from "./floating/floating-service.js";
import { planRouter } from "./router-service.js";

export interface RouterKeeperOptions extends LoopContext {
  readonly random: Random;
}

export function routerKeeper({ random, store }: RouterKeeperOptions): Loop {
  return {
    name: "router keeper",
    wakesOn: (event) => event.type === "cluster" || changesRoutes(event),
    pass: () => store.update((tx) => reconcileServices(tx, random)),
  };
}

function reconcileServices(tx: Transaction, random: Random): void {
  const defaultImage = defaultRouterImage(tx.view);
  const change = planRouter(tx.view, newId<ServiceId>(random), tx.atMs);
  if (change?.kind === "create-service") tx.apply({ kind: "update-cluster", hasRouted: true });
  storeDefaultImage(tx, defaultImage);
  if (change !== undefined) tx.apply(change);
  const floating = planFloating(tx.view, newId<ServiceId>(random), tx.atMs);
  if (floating !== undefined) tx.apply(floating);
}

/**
 * The record keeps the default while the router is updated, has another image, or does not exist.
 */
function storeDefaultImage(tx: Transaction, image: string): void {
  const { key, kind } = IMAGE_RECORD;
  if (tx.view.cluster()?.hasRouted !== true || !isReadableByManagers(tx.view, RECORDS_FORMAT))
    return;
  if (image !== DEFAULT_ROUTER_IMAGE) removeRecord(tx, kind, key);
  else if (findRecord(tx.view, kind, key) === undefined) createRecord(tx, IMAGE_RECORD);
}
