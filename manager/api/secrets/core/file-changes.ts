/** Validates new and changed secrets and configs. The messages are SwarmKit's. */
import type { ConfigSpec } from "../../../../shared/docker-api/config.js";
import type { SecretSpec } from "../../../../shared/docker-api/secret.js";
import {
  InvalidArgumentError,
  UnimplementedError,
} from "../../../../shared/errors/cluster-error.js";
import { VERSION_OF_LABEL } from "../../../../shared/model/secret.js";
import type { Change } from "../../../store/core/change.js";
import type { FileKind, StoredFile } from "../../lookup/core/file-kind.js";

const NAME = /^[a-z\d](?:[\w.-]*[a-z\d])?$/i;
const NAME_LENGTH_MAX = 64;

export interface FileData {
  readonly base64: string;
  readonly bytes: number;
}

/** @throws InvalidArgumentError; UnimplementedError for a secret driver */
export function checkFileSpec(
  kind: FileKind,
  sent: SecretSpec & ConfigSpec,
  data: FileData,
): StoredFile["spec"] {
  const { Name: name = "", Labels = {}, Driver: driver, Templating } = sent;
  if (name === "") throw new InvalidArgumentError("name must be provided");
  if (name.length > NAME_LENGTH_MAX || !NAME.test(name)) {
    throw new InvalidArgumentError(
      `invalid name, only ${NAME_LENGTH_MAX} [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]`,
    );
  }
  if (kind.kind === "secret" && driver !== undefined) checkDriver(driver.Name ?? "");
  checkSize(kind, data);
  if (Templating !== undefined && Templating.Name !== "golang") {
    throw new InvalidArgumentError(
      `unrecognized template type ${JSON.stringify(Templating.Name ?? "")}: must be "golang"`,
    );
  }
  return { Name: name, Labels, ...(Templating !== undefined && { Templating }) };
}

function checkDriver(name: string): never {
  if (name === "") throw new InvalidArgumentError("secret driver must have a name");
  throw new UnimplementedError(
    `secret driver ${JSON.stringify(name)} is not available: secrets are stored in the swarm, so create them with their data`,
  );
}

/** @throws InvalidArgumentError */
export function checkSize({ kind, bytesLimit }: FileKind, { bytes }: FileData): void {
  if (bytes > 0 && bytes < bytesLimit) return;
  throw new InvalidArgumentError(
    `${kind} data must be larger than 0 and less than ${bytesLimit} bytes`,
  );
}

/**
 * Only labels can be changed. `docker stack deploy` sends the unchanged data with every update.
 * @throws InvalidArgumentError
 */
export function planFileUpdate(
  kind: FileKind,
  { id, spec, data }: StoredFile,
  sent: { readonly spec: SecretSpec & ConfigSpec; readonly data: FileData },
  expectedVersion: number,
): Change {
  kind.checkNotReserved(spec.Name);
  const isSameData = sent.data.bytes === 0 || sent.data.base64 === data;
  if (sent.spec.Name !== spec.Name || !isSameData)
    throw new InvalidArgumentError("only updates to Labels are allowed");
  const versionOf = spec.Labels?.[VERSION_OF_LABEL];
  const Labels = {
    ...sent.spec.Labels,
    ...(versionOf !== undefined && { [VERSION_OF_LABEL]: versionOf }),
  };
  return kind.update(id, { ...spec, Labels }, expectedVersion);
}
