/** What is needed to build one image for one platform. */

export interface BuildRequest {
  /** A folder, or the address of a Git repository or of an archive. */
  readonly context: string;
  /** Relative to the context. */
  readonly dockerfile: string;
  /** The text of the Dockerfile, which takes the place of the file. */
  readonly inline: string | undefined;
  readonly platform: string;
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
