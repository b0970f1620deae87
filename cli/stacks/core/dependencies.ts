/** Puts services into the order in which they can start. */
import type { Dependent } from "../../../shared/rollout/core/dependency.js";
import type { Problems } from "./problems.js";
import type { Position } from "./yaml-tree.js";

export interface DeclaredDependent extends Dependent {
  /** The position of `depends_on`. */
  readonly at: Position;
}

/** Reports missing services and cycles, and leaves out optional dependencies that do not exist. */
export function inStartOrder<T extends DeclaredDependent>(
  services: readonly T[],
  problems: Problems,
): T[] {
  const names = new Set(services.map(({ name }) => name));
  let open = services.map((service) => {
    for (const { name, isRequired } of service.dependencies) {
      if (names.has(name) || !isRequired) continue;
      const why = `${name} does not exist, or its profiles are not active`;
      problems.error(service.at, `services.${service.name}.depends_on: ${why}`);
    }
    const existing = service.dependencies.filter(({ name }) => names.has(name));
    return { ...service, dependencies: existing };
  });
  const ordered: T[] = [];
  while (open.length > 0) {
    const waiting = new Set(open.map(({ name }) => name));
    const isFree = ({ dependencies }: Dependent): boolean =>
      dependencies.every(({ name }) => !waiting.has(name));
    const free = open.filter(isFree);
    const [first] = open;
    if (free.length === 0 && first !== undefined) {
      const cycle = [...waiting].join(", ");
      problems.error(first.at, `depends_on: these services wait for each other: ${cycle}`);
      return services.slice();
    }
    ordered.push(...free);
    open = open.filter((service) => !isFree(service));
  }
  return ordered;
}
