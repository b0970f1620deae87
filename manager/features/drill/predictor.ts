/** Computes the predictions of drills between a manager's other work. */
import { Limiter } from "../../../shared/async/limiter.js";
import { runInSlices } from "../../../shared/async/run-in-slices.js";
import type { Steps } from "../../../shared/core/steps.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import type { Loss, StackSurvey } from "../../../shared/docker-api/drill.js";
import { type ApiContext, readCommitted } from "../../api/api-context.js";
import { SerializedJson } from "../../api/route.js";
import type { StoreView } from "../../store/core/view.js";
import { findImageHosts } from "../images/api/image-hosts.js";
import { readContainerStarts } from "./container-starts.js";
import { imagesToAskFor } from "./core/judge-images.js";
import { type DrillRequest, predictLosses } from "./core/predict-loss.js";
import { taskToAskFor } from "./core/start-time.js";
import { surveyStacks } from "./core/survey-stacks.js";

/** A survey is kept for this many times as long as it took, however many dashboards are open. */
const REST_FACTOR = 20;
/** The survey of an unchanged state expires too, because backups age and engines get images meanwhile. */
const UNCHANGED_MS = MINUTE_MS;

type Selection = Pick<DrillRequest, "label" | "nodes">;

interface KeptSurvey {
  readonly survey: StackSurvey;
  readonly sequence: number;
  readonly endedMs: number;
  readonly tookMs: number;
}

export class Predictor {
  readonly #context: ApiContext;
  /** Predictions run one at a time, because each builds its own indexes of the state. */
  readonly #oneAtATime = new Limiter(1);
  #kept: KeptSurvey | undefined;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  losses(selection: Selection, signal: AbortSignal): Promise<SerializedJson<Loss[]>> {
    return this.#oneAtATime.run(
      () =>
        this.#run(
          (view, facts) => serialize(predictLosses(view, { ...facts, ...selection })),
          signal,
        ),
      signal,
    );
  }

  survey(signal: AbortSignal): Promise<StackSurvey> {
    const { clock } = this.#context;
    return this.#oneAtATime.run(async () => {
      const sequence = await readCommitted(this.#context, (view) => view.sequence);
      const startedMs = clock.nowMs();
      if (this.#kept && isFresh(this.#kept, sequence, startedMs)) return this.#kept.survey;
      const survey = await this.#run(surveyStacks, signal);
      const endedMs = clock.nowMs();
      this.#kept = { survey, sequence, endedMs, tookMs: endedMs - startedMs };
      return survey;
    }, signal);
  }

  async #run<T>(
    compute: (view: StoreView, facts: Omit<DrillRequest, keyof Selection>) => Steps<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const { clock, features, logger } = this.#context;
    const [images, starts] = await readCommitted(this.#context, (view, manager) => {
      const asking = imagesToAskFor(view).map(
        async (image) => [image, await findImageHosts(manager, view.nodes(), image)] as const,
      );
      const tasks = view.services().flatMap((service) => taskToAskFor(view, service) ?? []);
      return Promise.all([
        Promise.all(asking).then((answers) => new Map(answers)),
        readContainerStarts({ clock, logger, signal, tunnels: manager.tunnels }, tasks),
      ]);
    });
    const steps = await readCommitted(this.#context, (view, manager) => {
      const time = { nowMs: clock.nowMs(), atMs: clock.wallMs() };
      const { members } = manager.raftStatus();
      return compute(view, { features, images, members, starts, time });
    });
    return await runInSlices(steps, clock, signal);
  }
}

function isFresh(kept: KeptSurvey, sequence: number, nowMs: number): boolean {
  const ageMs = nowMs - kept.endedMs;
  return ageMs < REST_FACTOR * kept.tookMs || (sequence === kept.sequence && ageMs < UNCHANGED_MS);
}

function* serialize(steps: Iterable<Loss | undefined>): Steps<SerializedJson<Loss[]>> {
  const parts: Buffer[] = [];
  for (const loss of steps) {
    if (loss) parts.push(Buffer.from((parts.length > 0 ? "," : "") + JSON.stringify(loss)));
    yield;
  }
  return new SerializedJson(Buffer.concat([Buffer.from("["), ...parts, Buffer.from("]")]));
}
