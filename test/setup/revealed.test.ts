import { expect, test } from "vitest";

import { revealed } from "./revealed.js";

const PASSWORD = 'hunter2?>"/~';
const bytes = Buffer.from(`password=${PASSWORD}`);

test.each<[string, unknown]>([
  ["JSON", PASSWORD],
  ["base64", bytes.toString("base64")],
  ["base64 within a word", `x${btoa(`a${PASSWORD}`)}`],
  ["base64 in lines", bytes.toString("base64").replace(/.{16}/, "$&\n")],
  ["base64 for URLs", bytes.toString("base64url")],
  ["base64 of JSON with base64", btoa(JSON.stringify({ auth: btoa(`me:${PASSWORD}`) }))],
  ["hexadecimal digits", `a${bytes.toString("hex")}`],
  ["a URL", encodeURIComponent(PASSWORD)],
  ["a Buffer", bytes],
  ["a Uint8Array", new Uint8Array(bytes)],
])("a password is found in %s", (_, Data) => {
  expect(revealed({ Data }, PASSWORD, "another")).toEqual([PASSWORD]);
});
