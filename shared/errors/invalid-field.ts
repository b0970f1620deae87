/** A refusal of a service's spec that knows its field, so that a deployment can name the key of the Compose file. */
import { InvalidArgumentError } from "./cluster-error.js";

/** Docker's messages begin with the Go type of the field. */
const TYPE_PREFIX = /^(?:ContainerSpec|EndpointSpec|TaskSpec): /;

export class InvalidFieldError extends InvalidArgumentError {
  /** A path in the spec, such as `TaskTemplate.ContainerSpec.Image`. */
  readonly field: string;
  /** The message without the API's name of the field. */
  readonly reason: string;

  constructor(field: string, message: string, reason = message.replace(TYPE_PREFIX, "")) {
    super(message);
    this.field = field;
    this.reason = reason;
  }
}

export function invalidServiceLabel(label: string, reason: string): InvalidFieldError {
  return new InvalidFieldError(`Labels.${label}`, `invalid label ${label}: ${reason}`, reason);
}

/** Runs a check, and attributes what it refuses to the field. @throws InvalidFieldError */
export function inField<T>(field: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (error instanceof InvalidFieldError || !(error instanceof InvalidArgumentError)) throw error;
    throw new InvalidFieldError(field, error.message);
  }
}
