/** Reads Compose files that a test gives as text. */
import { parse } from "yaml";

import { BadValueError } from "../cli/errors.js";
import { printYaml } from "../cli/stacks/print-yaml.js";
import { loadProject, type Project } from "../cli/stacks/project.js";

export interface Setup {
  /** By name in `/app`; those called `compose…` are given with `-c`. */
  readonly files: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly profiles?: readonly string[];
  readonly service?: string;
}

export function load({ files, env = {}, profiles = [], service }: Setup): Project {
  const texts = new Map(Object.entries(files).map(([name, text]) => [`/app/${name}`, text]));
  return loadProject(
    {
      files: [...texts.keys()].filter((path) => path.startsWith("/app/compose")),
      service,
      stackName: undefined,
      env: { HOME: "/root", ...env },
      dialect: "stack",
      interpolation: "replace-variables",
      readText: (path) => {
        const text = texts.get(path);
        if (text === undefined) throw new BadValueError(`cannot read ${path}`);
        return text;
      },
    },
    profiles,
  );
}

export function servicesOf(setup: Setup): unknown {
  return (parse(printYaml(load(setup).root)) as { services: unknown }).services;
}

export function errorOf(setup: Setup): string {
  try {
    load(setup);
  } catch (error) {
    return (error as Error).message;
  }
  return "";
}
