/** Bodies that the API passes on between clients and engines or registries, as far as our clients use them. */

export interface ContainerSummary {
  readonly Labels: Readonly<Record<string, string>>;
}

export interface ContainerInspect {
  readonly Name?: string;
  readonly Config?: { readonly Env?: readonly string[] | null };
  readonly State: {
    readonly Health?: ContainerHealth;
    readonly Running?: boolean;
    readonly ExitCode?: number;
  };
}

export interface ContainerHealth {
  readonly Status: string;
  /** The last checks, oldest first. */
  readonly Log?: readonly { readonly ExitCode: number; readonly Output: string }[] | null;
}

/** The JSON in the header `X-Docker-Container-Path-Stat`. */
export interface PathStat {
  readonly mode: number;
  readonly linkTarget: string;
}

export interface ExecConfig {
  readonly AttachStdin: boolean;
  readonly AttachStdout: boolean;
  readonly AttachStderr: boolean;
  readonly Tty: boolean;
  readonly Cmd: readonly string[];
  readonly Env?: readonly string[] | undefined;
  readonly Privileged?: boolean | undefined;
  readonly User?: string | undefined;
  readonly WorkingDir?: string | undefined;
}

export interface ExecStartConfig {
  readonly Detach: boolean;
  readonly Tty: boolean;
}

export interface ExecInspect {
  readonly Running: boolean;
  readonly ExitCode?: number;
}

export interface DistributionInspect {
  readonly Descriptor?: { readonly digest?: string };
  readonly Platforms?: readonly { readonly architecture?: string; readonly os?: string }[];
}

export interface ImageManifest {
  readonly mediaType: string;
  /** Only an image index lists other manifests. */
  readonly manifests?: readonly ImageDescriptor[];
  readonly config?: ImageDescriptor;
  readonly layers?: readonly ImageDescriptor[];
  readonly annotations?: Readonly<Record<string, string>>;
}

export interface ImageDescriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

/** A line of the answer to a pull, a push or a build. */
export interface EngineProgress {
  readonly id?: string;
  readonly status?: string;
  readonly stream?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
  /** Deprecated since API 1.48. */
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
  readonly aux?: { readonly ID?: string };
}

export interface EngineRoutes {
  "GET /system/df": { response: unknown };
  "GET /volumes": { response: unknown };
  "GET /volumes/:id": { response: unknown };
  "GET /containers/json": { response: readonly ContainerSummary[] };
  "GET /distribution/*name/json": { response: DistributionInspect };
  "GET /images/json": { response: unknown };
  "GET /images/*name/history": { response: unknown };
  "GET /images/*name/json": { response: unknown };
}
