/**
 * The commands that messages advise do not name a cluster, and the managers write many of them. A user who
 * has chosen the cluster with a flag would run them on another cluster.
 */
import type { OutputStream } from "./context.js";
import type { DaemonChoice } from "./daemon/contexts.js";

/** A command that names its cluster begins with a flag. */
const ADVISED_COMMAND = /\bskep (?!docs |context )[a-z]/;

export class AdviceWatcher {
  #hasSeenAdvice = false;

  watch(stream: OutputStream): OutputStream {
    return {
      write: (text) => {
        if (typeof text === "string" && ADVISED_COMMAND.test(text)) this.#hasSeenAdvice = true;
        stream.write(text);
      },
      drained: () => stream.drained(),
      isTerminal: stream.isTerminal,
      get columns() {
        return stream.columns;
      },
    };
  }

  /** @returns undefined unless a flag has chosen the cluster, and the output has advised a command */
  reminder(choice: DaemonChoice): string | undefined {
    const flag = clusterFlag(choice);
    if (!this.#hasSeenAdvice || flag === "") return undefined;
    return `To run the commands above on this cluster, begin them with: skep${flag}`;
  }
}

/** @returns the flag with a space before it; empty if no flag has chosen the cluster */
export function clusterFlag({ context, host }: DaemonChoice): string {
  if (host) return ` --host ${host}`;
  return context ? ` --context ${context}` : "";
}
