/** Decodes the private part of a record, or the data of a secret. */
export function privateText({ data }: { readonly data: string }): string {
  return Buffer.from(data, "base64").toString();
}
