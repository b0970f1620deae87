/** The name of an operation on volumes in a sentence. */
export function operationNoun(operation: string): string {
  if (operation === "verify") return "verification";
  return operation === "list" ? "listing" : operation;
}
