/** Rewrites a project of `skep deploy`, which was written for one host, in the terms of a stack. */
import { Problems } from "../core/problems.js";
import type { Project } from "../project.js";
import { warnOfClusterDifferences } from "./cluster-differences.js";
import { withClusterNetworks } from "./cluster-networks.js";

/** Bind mounts stay for `withDirectories`, which must ask the cluster. @throws ComposeFileError */
export function asStack(project: Project): Project {
  const problems = new Problems();
  const model = withClusterNetworks(project, problems);
  warnOfClusterDifferences(project, problems);
  problems.throwErrors();
  const services = [...(model.services ?? [])];
  return {
    ...project,
    model,
    workTree: project.folder,
    // Compose can run an image that exists only on its host, and by default does not restart a
    // program.
    localImages: services.map(([, { image }]) => image).filter((image) => image !== undefined),
    longRunning: services.map(([name]) => name),
    routedOrder: "start-first",
    warnings: [...project.warnings, ...problems.warnings],
  };
}
