/**
 * Reads from the output of the classic builder which images a build has created. Its cache is an
 * image without a name for each step, and no label reaches those images.
 */

export type BuildEvent =
  /** `used`: the image existed before, as a base or in the cache. It may be the user's. */
  | { readonly kind: "created" | "used"; readonly id: string }
  | { readonly kind: "tagged"; readonly id: string; readonly tag: string }
  | { readonly kind: "pulled"; readonly image: string; readonly digest: string };

export class BuildOutput {
  #step: "created" | "used" = "used";
  #builtId: string | undefined;
  #digest = "";

  get hasSucceeded(): boolean {
    return this.#builtId !== undefined;
  }

  /** @param message the `stream` or the `status` of one of the engine's messages */
  read(message: string): BuildEvent | undefined {
    const match = (pattern: RegExp): string | undefined => pattern.exec(message)?.[1];
    const instruction = match(/^Step \d+\/\d+ : (\w+)/)?.toUpperCase();
    if (instruction !== undefined) this.#step = instruction === "FROM" ? "used" : "created";
    // The ONBUILD instructions of a base run within the step FROM.
    if (/^# Executing \d+ build trigger/.test(message) || message.startsWith(" ---> Running in "))
      this.#step = "created";
    if (message === " ---> Using cache\n") this.#step = "used";
    this.#digest = match(/^Digest: (\S+)$/) ?? this.#digest;
    this.#builtId = match(/^Successfully built ([0-9a-f]{12})\n$/) ?? this.#builtId;

    const id = match(/^ ---> ([0-9a-f]{12})\n$/);
    if (id !== undefined) return { kind: this.#step, id };
    const image = match(/^Status: Downloaded newer image for (\S+)$/);
    if (image !== undefined) return { kind: "pulled", image, digest: this.#digest };
    const tag = match(/^Successfully tagged (\S+)\n$/);
    if (tag === undefined || this.#builtId === undefined) return undefined;
    return { kind: "tagged", id: this.#builtId, tag };
  }
}
