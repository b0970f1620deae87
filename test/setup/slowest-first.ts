/**
 * The order of test files: the slowest end-to-end tests first. One that started last would run alone
 * for minutes.
 */
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** More than a minute each. */
const SLOWEST = [
  "stack-files",
  "lab-losses",
  "package",
  "compatibility",
  "alerts",
  "dashboard",
  "lab-updates",
  "lab-stack",
  "manager-crash",
  "joining",
  "managers",
  "lab-registry",
  "import-swarm",
  "lab-cleanup",
  "lab-attached",
  "lab-full-disk",
  "lab-full-network",
  "docker-lifecycle",
  "automatic-join",
  "managers-crash",
  "power-cuts",
  "lab-management",
  "mixed-releases",
  "force-new-cluster",
  "rolling-update",
  "lab-hosts",
  "aws",
].map((name) => `/test/e2e/${name}.test.ts`);

export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const found = SLOWEST.findIndex((end) => moduleId.endsWith(end));
      return found === -1 ? SLOWEST.length : found;
    };
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}
