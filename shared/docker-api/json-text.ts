/** JSON as text, where the text itself is needed and its type must not be lost. */

declare const VALUE: unique symbol;

export type JsonText<T> = string & { readonly [VALUE]: T };

export function fromJson<T>(text: JsonText<T>): T {
  return JSON.parse(text) as T;
}
