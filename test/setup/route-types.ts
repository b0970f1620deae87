/** Finds the entries of `ApiRoutes`. It is a type, so only the sources can list them. */
import { readdirSync, readFileSync } from "node:fs";

const FOLDER = new URL("../../shared/", import.meta.url);
const FILE_WITH_TYPES = /^(?:docker-api\/[\w-]+|features\/[\w-]+\/api)\.ts$/;
const ENTRY = /(?<=^ {2}")[A-Z]+ \/[^"]*(?=":)/gm;

/** @returns for each route, the path of the file in `shared/` that has its types */
export function filesOfRouteTypes(): Map<string, string> {
  const files = new Map<string, string>();
  const paths = readdirSync(FOLDER, { encoding: "utf8", recursive: true });
  for (const file of paths.filter((path) => FILE_WITH_TYPES.test(path))) {
    const source = readFileSync(new URL(file, FOLDER), "utf8");
    for (const route of source.match(ENTRY) ?? []) files.set(route, file);
  }
  return files;
}
