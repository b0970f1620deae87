/**
 * Object ids. Each kind has its own type, so that a task's id cannot be passed where a node's is
 * expected. All ids have 25 characters in base36, like Docker's.
 */
import type { Random } from "../ports/random.js";

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

export type ClusterId = Brand<string, "ClusterId">;
export type NodeId = Brand<string, "NodeId">;
export type ServiceId = Brand<string, "ServiceId">;
export type TaskId = Brand<string, "TaskId">;
export type NetworkId = Brand<string, "NetworkId">;

export type SecretId = Brand<string, "SecretId">;
export type ConfigId = Brand<string, "ConfigId">;

export type AnyId = ClusterId | NodeId | ServiceId | TaskId | NetworkId | SecretId | ConfigId;

/** Characters in an id: 25 base36 digits carry 129 bits. */
export const ID_LENGTH = 25;

const DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz";

/** A new id from the caller's random stream. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- named at the call
export function newId<Id extends AnyId>(random: Random): Id {
  const codes: number[] = [];
  for (let i = 0; i < ID_LENGTH; i++) codes.push(DIGITS.charCodeAt(random.below(DIGITS.length)));
  // Built in one call: V8 would keep a string that was concatenated character by character as a
  // chain of 25 objects.
  return String.fromCharCode(...codes) as Id;
}
