/** Rewrites a project of `skep deploy`, which was written for one host, in the terms of a stack. */
import { Problems } from "../core/problems.js";
import type { Project } from "../project.js";
import { withClusterNetworks } from "./cluster-networks.js";
import { withDataVolumes } from "./data-folders.js";
import { withShippedFiles } from "./shipped-files.js";

/** @throws ComposeFileError */
export function asStack(project: Project): Project {
  const problems = new Problems();
  const connected = { ...project, model: withClusterNetworks(project, problems) };
  const stored = { ...project, model: withDataVolumes(connected, problems) };
  const model = withShippedFiles(stored, problems);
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
