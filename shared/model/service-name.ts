/** Names of services, by which the cluster's DNS finds their tasks. */

/** One label of a DNS name (RFC 1035 §2.3.4). */
export const SERVICE_NAME_MAX = 63;
const NAME = /^[a-zA-Z0-9]+(?:[-_]+[a-zA-Z0-9]+)*$/;

/** Why a service cannot have this name; undefined if it can. */
export function serviceNameProblem(name: string): string | undefined {
  if (name.length > SERVICE_NAME_MAX) {
    return `name must be ${SERVICE_NAME_MAX} characters or fewer: this one has ${name.length}`;
  }
  return NAME.test(name)
    ? undefined
    : `name must be valid as a DNS name component: ${JSON.stringify(name)} is not`;
}
