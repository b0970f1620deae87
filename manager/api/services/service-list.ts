/**
 * The answer to `GET /services` without filters. Displays and dashboards of many users ask for it at a
 * time; a large one is built once for all of them until the state changes.
 */
import type { Service } from "../../../shared/model/service.js";
import { countTasks } from "../../orchestration/orchestrator/core/count-tasks.js";
import type { StoreView } from "../../store/core/view.js";
import { serializeServices } from "./core/show/serialize-services.js";

/** A smaller answer is not kept, because building it takes less than a millisecond. */
const KEPT_LENGTH_MIN = 128 * 1024;

interface KeptList {
  readonly view: StoreView;
  readonly sequence: number;
  readonly tasks: "counted" | "omitted";
  readonly answer: Buffer;
}

export class ServiceList {
  #kept: KeptList | undefined;

  answer(view: StoreView, tasks: KeptList["tasks"]): string | Buffer {
    const { sequence } = view;
    const kept = this.#kept;
    if (kept?.view === view && kept.sequence === sequence && kept.tasks === tasks)
      return kept.answer;
    const statusOf =
      tasks === "counted" ? (service: Service) => countTasks(view, service) : undefined;
    const text = serializeServices(view, view.services(), statusOf);
    if (text.length < KEPT_LENGTH_MIN) return text;
    const answer = Buffer.from(text);
    this.#kept = { view, sequence, tasks, answer };
    return answer;
  }
}
