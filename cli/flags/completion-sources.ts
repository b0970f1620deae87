/** Sources of completion candidates for an argument or the value of a flag. */

/** Objects whose names are fetched from the daemon. */
export const NAMED_OBJECTS = [
  "service",
  "stack",
  "task",
  "node",
  "network",
  "secret",
  "config",
  "registry",
  "volume",
  "copy",
  "backup",
  "operation",
  "problem",
  "webhook",
] as const;
export type NamedObject = (typeof NAMED_OBJECTS)[number];

export type CompletionSource =
  | { readonly kind: "words"; readonly words: readonly string[] }
  | {
      readonly kind: "names";
      readonly of: NamedObject;
      readonly suffix?: string;
      /** The command also takes a task in this place. */
      readonly orTask?: true;
      /** The command creates an object of this name, so the name is never short for another. */
      readonly mayBeNew?: true;
    }
  /** The short names of the current project's services; `otherwise` applies if none matches. */
  | { readonly kind: "project"; readonly suffix?: string; readonly otherwise?: CompletionSource }
  /** Names of the caller's environment variables. */
  | { readonly kind: "environment" }
  | { readonly kind: "files" }
  /** Words that the command derives from the arguments before the cursor, without a daemon. */
  | {
      readonly kind: "computed";
      wordsAfter(args: readonly string[], readText: (path: string) => string): readonly string[];
    }
  /** Each argument has its own source. */
  | { readonly kind: "positions"; readonly sources: readonly CompletionSource[] }
  | { readonly kind: "none" };

export const PROJECT_SERVICES = { kind: "project" } as const;
export const SERVICE_OR_TASK = { kind: "names", of: "service", orTask: true } as const;

export function words(...choices: readonly string[]): CompletionSource {
  return { kind: "words", words: choices };
}

export function namesOf(object: NamedObject): CompletionSource {
  return { kind: "names", of: object };
}
