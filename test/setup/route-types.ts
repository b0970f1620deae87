/** Finds the entries of `ApiRoutes`. It is a type, so only the sources can list them. */
import { readdirSync, readFileSync } from "node:fs";

const FOLDER = new URL("../../shared/docker-api/", import.meta.url);
const ENTRY = /(?<=^ {2}")[A-Z]+ \/[^"]*(?=":)/gm;

/** @returns for each route, the name of the file in `shared/docker-api/` that has its types */
export function filesOfRouteTypes(): Map<string, string> {
  const files = new Map<string, string>();
  for (const file of readdirSync(FOLDER).filter((name) => /^[\w-]+\.ts$/.test(name))) {
    const source = readFileSync(new URL(file, FOLDER), "utf8");
    for (const route of source.match(ENTRY) ?? []) files.set(route, file);
  }
  return files;
}
