/** Asks the user whether a command should go on. */
import type { CommandContext } from "./context.js";
import { UsageError } from "./errors.js";

/** @throws UsageError with the message `declined` unless the answer is yes, and what `ask` throws */
export async function confirm(
  { ask }: Pick<CommandContext, "ask">,
  question: string,
  declined = "Nothing was changed.",
): Promise<void> {
  const answer = await ask(`${question} [y/N]`, "shown");
  if (!/^y(es)?$/i.test(answer.trim())) throw new UsageError(declined);
}
