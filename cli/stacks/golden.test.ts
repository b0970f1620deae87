// Reads the stack cases, and compares with the output of `docker stack config`.
import { expect, test } from "vitest";
import { parse } from "yaml";

import { describeStackCases, NEWER_FORMAT, type StackCase } from "../../test/stacks/stack-cases.js";
import { ComposeFileError } from "./core/problems.js";
import { printYaml } from "./print-yaml.js";

/** Has every key; the values of those that a stack ignores stay as they are. */
const ALL_KEYS = "01-cli-full-example";

describeStackCases("the stack file", (cases) => {
  const sameFormat = cases.filter(({ name }) => ![...NEWER_FORMAT, ALL_KEYS].includes(name));
  const isRefused = (one: StackCase): boolean => one.text("config.out").trim() === "";

  test.each(sameFormat.filter((one) => !isRefused(one)))("$name is read as by Docker", (one) => {
    // `docker stack` drops the addresses of ports.
    const printed = printYaml(one.load().root).replace(/(- )?host_ip: .*\n\s*/g, "$1");
    expect(parsed(printed)).toEqual(parsed(one.text("config.out")));
  });

  test.each(sameFormat.filter(isRefused))("$name is refused, with file and line", (one) => {
    expect(() => one.load()).toThrow(ComposeFileError);
    expect(() => one.load()).toThrow(/compose\.yml:\d+: /);
  });

  test.each(cases.filter((one) => !sameFormat.includes(one)))(
    "$name is correct in today's specification",
    (one) => {
      expect(one.load().model.services?.size).toBeGreaterThan(0);
    },
  );
});

/** Docker adds a version, and prints the paths of `env_file` as they were given. */
function parsed(text: string): unknown {
  const { version: _, services, ...rest } = parse(text) as Record<string, unknown>;
  const withoutPaths = Object.entries(services as Record<string, object>).map(
    ([name, service]) => [name, { ...service, env_file: undefined }] as const,
  );
  return { ...rest, services: Object.fromEntries(withoutPaths) };
}
