/** Prints inspected objects: the daemon's JSON, a template's output, or a readable page. */
import type { JsonText } from "../../shared/docker-api/json-text.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { OutputStream } from "../context.js";
import { DaemonUnreachableError, PartialFailureError, UsageError } from "../errors.js";
import { type FlagSet, type FlagValues, text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";

const INDENT_SPACES = 4;

export const INSPECT_FLAGS = {
  format: text("Format output using a custom template: 'json', or a Go template", { short: "f" }),
  pretty: toggle("Print the information in a human friendly format"),
} satisfies FlagSet;

export interface Inspection<T> {
  readonly references: readonly string[];
  /** Returns the response body as received. */
  readonly fetch: (reference: string) => Promise<JsonText<T>>;
  /** The object's type in `template/go-types.ts`, for templates. */
  readonly type: "any" | "Config" | "Network" | "Node" | "Secret" | "Service" | "Swarm";
  /** An object without this function does not support `--pretty`. */
  readonly renderPage?: (answer: JsonText<T>) => Promise<string>;
}

/**
 * Prints the objects that were found, then fails if others were not.
 * @throws PartialFailureError
 */
export async function printInspected<T>(
  stdout: OutputStream,
  flags: FlagValues<typeof INSPECT_FLAGS>,
  inspection: Inspection<T>,
): Promise<void> {
  const render = await rendererFor(flags, inspection);
  const { answers, failures } = await fetchAll(inspection);
  stdout.write(await render(answers, failures));
  if (failures.length > 0) throw new PartialFailureError(failures);
}

/** @param failures receives the errors of single objects, after which Docker prints the others. */
type Renderer<T> = (
  answers: readonly JsonText<T>[],
  failures: string[],
) => string | Promise<string>;

/** The renderer is created before the first request, so that an invalid template fails at once. */
async function rendererFor<T>(
  { format, pretty }: FlagValues<typeof INSPECT_FLAGS>,
  inspection: Inspection<T>,
): Promise<Renderer<T>> {
  const { renderPage } = inspection;
  if (pretty === true && format !== undefined) {
    throw new UsageError("--format is incompatible with human friendly format");
  }
  if ((pretty === true || format === "pretty") && renderPage !== undefined) {
    return async (answers) =>
      (await Promise.all(answers.map((answer) => renderPage(answer)))).join("");
  }
  if (format === undefined || format === "") return (answers) => asJson(answers, INDENT_SPACES);
  if (format === "json") return (answers) => asJson(answers, 0);
  const [{ Template }, { GO_MAPS, goValue }] = await Promise.all([
    import("../../shared/template/core/template.js"),
    import("../../shared/template/core/go-value.js"),
  ]);
  const template = new Template(format);
  const lineOf = (answer: string): string => {
    const value = goValue(inspection.type, JSON.parse(answer));
    return `${template.render(value, { model: GO_MAPS })}\n`;
  };
  return (answers, failures) => {
    const lines: string[] = [];
    for (const answer of answers) {
      try {
        lines.push(lineOf(answer));
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        failures.push(error.message);
      }
    }
    return lines.length === 0 ? "\n" : lines.join("");
  };
}

function asJson(answers: readonly string[], indentSpaces: number): string {
  const values = answers.map((answer) => JSON.parse(answer) as unknown);
  return `${JSON.stringify(values, undefined, indentSpaces)}\n`;
}

async function fetchAll<T>({ references, fetch }: Inspection<T>): Promise<{
  readonly answers: readonly JsonText<T>[];
  readonly failures: string[];
}> {
  const answers: JsonText<T>[] = [];
  const failures: string[] = [];
  for (const reference of references) {
    try {
      answers.push(await fetch(reference));
    } catch (error) {
      if (!(error instanceof ClusterError) || error instanceof DaemonUnreachableError) throw error;
      failures.push(error.message);
    }
  }
  return { answers, failures };
}
