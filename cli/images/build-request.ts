/** What is needed to build one image for one platform. */
import type { IgnoreRules } from "./core/path-patterns.js";

export interface BuildRequest extends BuildSettings {
  readonly platform: string;
  /** Absent for a remote context, whose files only the builder reads. */
  readonly files?: BuildFiles;
  /** Whether it uses images that the same engine has just built. */
  readonly hasBases: boolean;
}

export interface BuildFiles {
  /** The text of the Dockerfile. */
  readonly dockerfile: string;
  /** The path of the rules that apply. The file need not exist. */
  readonly ignoreFile: string;
  /** The text of the ignore file. */
  readonly patterns: string;
  readonly rules: IgnoreRules;
  /** Whether Docker gets the same texts if it reads the files itself. */
  readonly isAsOnDisk: boolean;
}

export interface BuildSettings {
  /** A folder, or the address of a Git repository or of an archive. */
  readonly context: string;
  /** The path of the Dockerfile, relative to the context. */
  readonly dockerfile: string;
  /** The text of the Dockerfile, which takes the place of the file. */
  readonly inline: string | undefined;
  readonly tags: readonly string[];
  readonly args: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly target: string | undefined;
  readonly network: string | undefined;
  readonly extraHosts: readonly string[];
  readonly shmSize: string | undefined;
  readonly cacheFrom: readonly string[];
  readonly noCache: boolean;
  readonly pull: boolean;
  /** Flags of `docker buildx build` that the classic builder lacks, each with its key in a Compose file. */
  readonly buildKitFlags: readonly { readonly key: string; readonly flag: string }[];
  /** The variables from which such flags read secrets. */
  readonly secretVariables: Readonly<Record<string, string>>;
}

export function isRemoteContext(context: string): boolean {
  return /^(\w+:\/\/|git@|github\.com\/)/.test(context);
}
