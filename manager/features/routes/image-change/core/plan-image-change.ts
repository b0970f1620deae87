/**
 * The planner of a change of the routers' images. The router keeper and the orchestrator replace the tasks.
 * If that fails, this planner restores the setting, or a node that joins would get the image that fails.
 */
import { formatDuration } from "../../../../../shared/core/format-duration.js";
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import {
  ROUTER_LABELS,
  routerSettings,
} from "../../../../../shared/model/settings/table/router.js";
import { isReady, type Task } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { OperationFacts } from "../../../../../shared/records/operation.js";
import type { ImageChange } from "../../../../../shared/records/router-image.js";
import type { Ending } from "../../../../leader/operations/core/progress.js";
import {
  planRunning,
  type RecordWrites,
  showAndWait,
} from "../../../../leader/operations/core/record-step.js";
import {
  type PlanningInput,
  type Step,
  waitUpTo,
} from "../../../../leader/operations/core/step.js";
import type { StoreView } from "../../../../store/core/view.js";
import { routerService } from "../../core/claimed-routes.js";
import { routerImage } from "../../core/router-image.js";
import { floatingService } from "../../floating/core/floating-groups.js";

/** One host has this long to pull the image and to start its task. */
const PROGRESS_LIMIT_MS = 30 * MINUTE_MS;

export interface ImageWrites extends RecordWrites {
  /** These labels of the cluster get their former values. */
  readonly restored?: Readonly<Record<string, string>>;
}

export interface ImageSetting {
  readonly setting: ImageChange["setting"];
  /** The value of the cluster's label, which is empty for the default image. */
  readonly label: string;
  readonly image: string;
  readonly service: Service | undefined;
}

export function readImageSetting(view: StoreView, setting: ImageChange["setting"]): ImageSetting {
  const spec = view.cluster()?.spec;
  const label = spec?.Labels?.[ROUTER_LABELS[setting]] ?? "";
  if (setting === "image")
    return { setting, label, image: routerImage(view), service: routerService(view) };
  return {
    setting,
    label,
    image: routerSettings(spec).floatingImage,
    service: floatingService(view),
  };
}

export function nextImageStep(input: PlanningInput, id: string): Step<ImageWrites> | undefined {
  return planRunning(input, id, (facts): Step<ImageWrites> => {
    const { imageChanges = [], operation } = facts;
    const [change, ...later] = imageChanges;
    if (change === undefined) return { kind: "change", ending: { state: "succeeded" } };
    if (operation.IsCancelled)
      return restore(input.view, facts, "cancelled", "The update was cancelled.");
    const present = readImageSetting(input.view, change.setting);
    if (present.label !== change.label)
      return restore(input.view, facts, "cancelled", "Another command has changed the image.");
    const log = [{ Text: `The routers run the image ${present.image}.` }];
    return (
      awaitTasks(input, facts, present) ?? {
        kind: "change",
        facts: { imageChanges: later },
        log,
        rows: [],
      }
    );
  });
}

/** @returns undefined once the service's update has succeeded */
function awaitTasks(
  input: PlanningInput,
  facts: OperationFacts,
  { image, service }: ImageSetting,
): Step<ImageWrites> | undefined {
  if (service === undefined) return undefined;
  const { view } = input;
  const { id, update } = service;
  const hasImage = ({ revision }: Service | Task): boolean =>
    view.revision(id, revision)?.template.ContainerSpec?.Image === image;
  // Until the router keeper has changed the service, its status describes the update before.
  if (!hasImage(service)) return { kind: "wait", name: "service" };
  if (update?.state === "completed") return undefined;
  const tasks = view.tasksOfService(id);
  const failWith = (cause: string): Step<ImageWrites> => {
    const failed = tasks.findLast((task) => hasImage(task) && task.status.error);
    return restore(view, facts, "failed", describeFailure(cause, failed));
  };
  if (update?.state === "paused") return failWith(`service update paused: ${update.message}`);

  const wanted = tasks.filter((task) => shouldRun(task.desired));
  const ready = wanted.filter((task) => hasImage(task) && isReady(task)).length;
  // The orchestrator begins no update if no task has to be replaced.
  if (update === undefined && ready === wanted.length) return undefined;
  const wait = waitUpTo(input, `${id} ${ready}`, PROGRESS_LIMIT_MS);
  if (wait === undefined)
    return failWith(`no new task has become ready for ${formatDuration(PROGRESS_LIMIT_MS)}`);
  const hosts = new Set(wanted.map((task) => task.nodeId)).size;
  const row = { Name: serviceName(service.frame), Text: `${ready} of ${hosts} hosts run ${image}` };
  return showAndWait(facts, [row], wait);
}

function describeFailure(cause: string, task: Task | undefined): string {
  if (task === undefined) return cause;
  const { error = "", state } = task.status;
  const reason = cause.includes(error) ? cause : `${cause}: ${error}`;
  return state === "failed" ? `${reason}\nTo see its output: skep service logs ${task.id}` : reason;
}

/** Restores each image that has not proved itself yet, unless another command has changed it since. */
function restore(
  view: StoreView,
  { imageChanges = [] }: OperationFacts,
  state: Ending["state"],
  cause: string,
): Step<ImageWrites> {
  const own = imageChanges.filter(
    ({ label, setting }) => readImageSetting(view, setting).label === label,
  );
  const lines = own.map(({ former }) => `The routers return to the image ${former.image}.`);
  return {
    kind: "change",
    name: "restore",
    restored: Object.fromEntries(
      own.map(({ former, setting }) => [ROUTER_LABELS[setting], former.label]),
    ),
    ending: { state, message: [cause, ...lines].join("\n") },
  };
}
