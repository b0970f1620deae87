/** A Docker client for `socketPath` that ignores DOCKER_HOST. */
import Docker from "dockerode";

/** @param limitMs is the timeout for the start of a response. By default there is none. */
export function dockerAt(socketPath: string, limitMs?: number): Docker {
  // Unless these options are set, a DOCKER_HOST of tcp:// takes precedence over the socket.
  const noRemote = { host: undefined, port: undefined, protocol: "http" } as const;
  const timeout = limitMs === undefined ? {} : { timeout: limitMs };
  return new Docker({ socketPath, ...timeout, ...(noRemote as unknown as Docker.DockerOptions) });
}
