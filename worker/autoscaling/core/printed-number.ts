/** Reads the number in the output of a service's command. */
import type { LoadCommandResult } from "../../../shared/features/autoscaling/node-load.js";
import { endOfOutput } from "../../../shared/model/container-health.js";
import type { Mask } from "../../engine/core/probe-failure.js";

const NUMBER = /^\d{1,15}(?:\.\d+)?$/;

/** The output includes the error output, where clients print warnings. So the last line with only a number counts. */
export function printedNumber(output: string, mask: Mask): LoadCommandResult {
  const lines = output.split("\n").map((line) => line.trim());
  const printed = lines.findLast((line) => NUMBER.test(line));
  if (printed !== undefined) return { Value: Number(printed) };
  const text = endOfOutput(mask(output).replaceAll(/\p{Cc}/gu, " "));
  const instead = text === "" ? "nothing" : `"${text}"`;
  return { Failure: `the command prints ${instead} instead of a number of 0 or more` };
}
