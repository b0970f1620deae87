/** A load runs as soon as the copy of its service does. Without a check, the server may not listen yet. */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { READY } from "../../../shared/model/settings/table/ready.js";

export const ADD_START_CHECK = "give the service a health check, unless its image has one";

/** The managers do not know the health check of an image. */
export function hasStartCheck({ ContainerSpec }: TaskSpec = {}): boolean {
  const { Healthcheck, Labels } = ContainerSpec ?? {};
  // Settings without a test adjust the check of the image.
  const hasHealthCheck = Healthcheck !== undefined && Healthcheck.Test?.[0] !== "NONE";
  return hasHealthCheck || READY.read(Labels).cmd !== undefined;
}
