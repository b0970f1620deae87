/** The name of an operation in a sentence. */
import type { VolumeOperation } from "../../../shared/records/volume-operation.js";

export function operationNoun(operation: VolumeOperation["operation"]): string {
  if (operation === "verify") return "verification";
  return operation === "list" ? "listing" : operation;
}
