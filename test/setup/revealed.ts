/** Looks for credentials in what a client or a log gets, also where they are encoded. */

/** A secret's data is base64 of JSON, which may itself hold an encoded login. */
const DEPTH_MAX = 3;

const fromHex = (digits: string): string => String.fromCharCode(Number.parseInt(digits, 16));

/** An encoded part may begin anywhere in a longer word, so each alignment is tried. */
const DECODERS: readonly ((text: string) => readonly string[])[] = [
  (text) => decodeWords(text.replace(/\\[nr]|[\n\r]/g, ""), /[\w+/-]{6,}/g, "base64", [0, 1, 2, 3]),
  (text) => decodeWords(text.replace(/[ :]/g, ""), /[\da-f]{8,}/gi, "hex", [0, 1]),
  (text) => [text.replace(/(?:%|\\x|\\u00)([\da-f]{2})/gi, (_, code: string) => fromHex(code))],
  (text) => [text.replaceAll("\\n", "\n").replace(/\\(["/\\])/g, "$1")],
  // JSON has a Buffer as a list of numbers, and a Uint8Array as an object of numbers.
  (text) =>
    (text.replace(/"\d+":|\s/g, "").match(/\d{1,3}(?:,\d{1,3}){3,}/g) ?? []).map((list) =>
      Buffer.from(list.split(",").map(Number)).toString("latin1"),
    ),
];

/**
 * @param shown text, or a value that would be sent as JSON
 * @returns those of the credentials that can be read in it
 */
export function revealed(shown: unknown, ...credentials: readonly string[]): string[] {
  const texts = new Set([typeof shown === "string" ? shown : JSON.stringify(shown)]);
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const decoded = [...texts].flatMap((text) => DECODERS.map((decode) => decode(text).join("\0")));
    for (const text of decoded) texts.add(text);
  }
  return credentials.filter((credential) => [...texts].some((text) => text.includes(credential)));
}

function decodeWords(
  text: string,
  word: RegExp,
  encoding: BufferEncoding,
  offsets: readonly number[],
): string[] {
  return (text.match(word) ?? []).flatMap((found) =>
    offsets.map((offset) => Buffer.from(found.slice(offset), encoding).toString("latin1")),
  );
}
