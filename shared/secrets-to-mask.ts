/** The secrets of a task in the form that `maskVariables` takes: as variables without a name. */
import type { ContainerSpec } from "./docker-api/container-spec.js";
import type { SecretId } from "./model/ids.js";
import { variablesToMask } from "./model/mask-variables.js";
import type { Secret } from "./model/secret.js";

export interface SecretReader {
  secret(id: SecretId): Secret | undefined;
}

/** A secret may be a file of variables. */
const VALUE_OF_VARIABLE = /(?<=^\w{1,100}=).{8,}/gm;

export function secretsToMask(secrets: readonly Secret[] = []): string[] {
  return secrets.flatMap(({ data }) => {
    const text = Buffer.from(data, "base64").toString();
    const values = text.match(VALUE_OF_VARIABLE) ?? [];
    return [text.trim(), ...values].map((value) => `=${value}`);
  });
}

export function storedSecretsToMask(
  state: SecretReader,
  container: ContainerSpec | undefined,
): string[] {
  const secrets = container?.Secrets?.map(({ SecretID }) => state.secret(SecretID as SecretId));
  return secretsToMask(secrets?.filter((secret) => secret !== undefined));
}

/**
 * The secrets and variables of a container, and the passwords in commands that run there.
 * @param state undefined outside a manager, where the secrets cannot be read
 */
export function containerValuesToMask(
  state: SecretReader | undefined,
  container: ContainerSpec | undefined,
  ...commands: (readonly string[])[]
): string[] {
  const secrets = state === undefined ? [] : storedSecretsToMask(state, container);
  return [...secrets, ...variablesToMask(container, ...commands)];
}
