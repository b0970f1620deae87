/** Projects for the tests of `x-postgres` and of `skep add postgres`. */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { BadValueError } from "../cli/errors.js";
import { firstRecord } from "../cli/recipes/recipe-copy.js";
import { planBuilds } from "../cli/stacks/builds/plan-builds.js";
import { readProject } from "../cli/stacks/read-project.js";
import { stackSpec } from "../cli/stacks/specs/stack-spec.js";
import { decodeText } from "../shared/text-file.js";
import { ProjectFolder } from "./project-folder.js";
import { CapturedStream, runSkep } from "./setup/run-skep.js";

/** The last release that wrote copies of the recipe into projects. */
export const RELEASE_WITH_COPIES = "7e9bbd33";

/** Runs `skep add postgres`. @returns what it has printed, also if it fails */
export async function add(folder: ProjectFolder, ...flags: string[]): Promise<string> {
  const texts = Object.keys(filesOf(folder, ".")).map((name) => join(folder.path, name));
  const files = Object.fromEntries(texts.map((path) => [path, readFileSync(path)]));
  const words = flags.map((flag) => (flag.endsWith(".yaml") ? join(folder.path, flag) : flag));
  const chosen = flags.includes("-c") ? [] : ["-c", folder.composeFile];
  const { status, stderr, stdout } = await runSkep(["add", "postgres", ...chosen, ...words], {
    socketPath: "/nowhere",
    files,
  });
  return `${status === 0 ? "" : "failed: "}${stdout}${stderr}`.replaceAll(`${folder.path}/`, "");
}

/** Reads the project as `skep deploy` does. */
export function stackOf({ composeFile, path }: ProjectFolder, ...others: string[]) {
  const stderr = new CapturedStream();
  const { builds, project } = planBuilds(
    readProject(
      { env: {}, readText, stderr },
      { "compose-file": [composeFile, ...others.map((name) => join(path, name))] },
      { stackName: "shop", dialect: "compose", interpolation: "replace-variables" },
    ),
  );
  const stack = stackSpec("shop", project, {
    variables: project.variables,
    readFile: readFileSync,
  });
  const service = (key: string) => stack.services.find(({ name }) => name === key)!;
  return { ...stack, service, args: builds[0]?.request.args, builds, warnings: stderr.text };
}

/** As `skep add postgres` of release 0.4.0 left it. */
export function projectOfFirstRelease(): ProjectFolder {
  return projectWithCopy(firstRecord().files);
}

/** As `skep add postgres` of release 0.5.0 left it, but for the text of the files for Git. */
export function projectOfLastCopies(fields: object = {}): ProjectFolder {
  const files = { ...releasedRecipe(RELEASE_WITH_COPIES), ".gitignore": "!/programs/\n" };
  const content = gzipSync(JSON.stringify({ files, ...fields })).toString("base64");
  const record = JSON.stringify({
    skep: "0.5.0",
    changes: releasedChanges(RELEASE_WITH_COPIES),
    content,
  });
  return projectWithCopy({ ...files, "skep-recipe.yaml": record });
}

const recipes = new Map<string, Record<string, string>>();

export function releasedRecipe(release: string): Record<string, string> {
  const tree = `${release}:deploy/recipes/postgres`;
  const read = (): Record<string, string> => {
    const names = git("ls-tree", "-r", "--full-tree", "--name-only", tree).trim().split("\n");
    return Object.fromEntries(names.map((name) => [name, git("show", `${tree}/${name}`)]));
  };
  recipes.set(release, recipes.get(release) ?? read());
  return recipes.get(release)!;
}

export function releasedChanges(release: string): string[] {
  const paths = ["cli/recipes/postgres-changes.ts", "cli/stacks/postgres/changes.ts"];
  const lines = git("grep", "-h", "id: ", release, "--", ...paths.map((path) => `:/${path}`));
  return [...lines.matchAll(/\bid: "(.+?)"/g)].map(([, id]) => id!);
}

/** The texts of the files below a folder of the project, by their paths in it. */
export function filesOf(
  { path }: Pick<ProjectFolder, "path">,
  below = "postgres",
): Record<string, string> {
  const root = join(path, below);
  const names = readdirSync(root, { recursive: true, encoding: "utf8" });
  const files = names.filter((name) => statSync(join(root, name)).isFile());
  return Object.fromEntries(files.map((name) => [name, readFileSync(join(root, name), "utf8")]));
}

function projectWithCopy(files: Readonly<Record<string, string>>): ProjectFolder {
  const folder = new ProjectFolder({ "compose.yaml": "include:\n  - postgres/compose.yaml\n" });
  for (const [name, text] of Object.entries(files)) folder.write(`postgres/${name}`, text);
  return folder;
}

function readText(path: string): string {
  if (!existsSync(path)) throw new BadValueError(`${path} is missing`);
  return decodeText(readFileSync(path), path);
}

function git(...words: string[]): string {
  return execFileSync("git", words, { encoding: "utf8", cwd: new URL(".", import.meta.url) });
}
