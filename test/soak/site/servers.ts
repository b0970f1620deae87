/** Reads which version a stack's server has. */
import type { Site } from "./site.js";
import { type Stack, VERSION_LABEL } from "./stacks.js";

export interface Server {
  readonly version: string;
  readonly image: string | undefined;
  /** A sentence about a task that should run and has another image than the service. */
  readonly unfinishedUpdate: string | undefined;
}

export async function readServer({ managers }: Site, { server }: Stack): Promise<Server> {
  const { ID, Spec } = await managers.read("GET /services/:id", { id: server });
  const image = Spec.TaskTemplate?.ContainerSpec?.Image;
  const other = (await managers.read("GET /tasks")).find(
    (task) =>
      task.ServiceID === ID &&
      task.DesiredState === "running" &&
      task.Spec.ContainerSpec?.Image !== image,
  );
  return {
    version: Spec.Labels?.[VERSION_LABEL] ?? "",
    image,
    unfinishedUpdate: other && `task ${other.ID} of ${server} has another image than its service`,
  };
}
