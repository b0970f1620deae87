/** The name of an operation on volumes in a sentence. */
export function operationNoun(operation: string): string {
  if (operation === "verify") return "verification";
  if (operation === "verify-archive") return "verification of the archive";
  if (operation === "restore-beside") return "restore beside the live data";
  return operation === "list" ? "listing" : operation;
}
