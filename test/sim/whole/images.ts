/**
 * Images of the simulation, and the behaviour of their containers, derived from a random stream per
 * task.
 */
import type { Random } from "../../../shared/ports/random.js";
import { type ContainerBehaviour, DEFAULT_BEHAVIOUR } from "../container-behaviour.js";

type Behaviour = (random: Random) => Partial<ContainerBehaviour>;

const IMAGES = {
  plain: () => ({}),
  slow: (random) => ({ prepareMs: random.below(4_000), startMs: random.below(1_000) }),
  checked: (random) => ({ healthy: { afterMs: 200 + random.below(2_000) } }),
  stubborn: (random) => ({ stopMs: random.below(8_000) }),
  once: (random) => ({ endsAfterMs: 200 + random.below(4_000) }),
  crash: (random) => ({ endsAfterMs: random.below(3_000), exitCode: 1 }),
  flaky: (random) =>
    random.below(3) > 0 ? {} : { endsAfterMs: random.below(12_000), exitCode: 1 },
  sick: (random) => ({
    healthy: { afterMs: 300 },
    unhealthyAfterMs: 400 + random.below(8_000),
    stopMs: random.below(3_000),
  }),
  "answers-500": () => ({ httpStatus: 500 }),
  missing: () => ({ image: "missing" as const }),
} as const satisfies Record<string, Behaviour>;

export type Image = keyof typeof IMAGES;

/** Containers of these images run until they are stopped. */
export const LONG_RUNNING_IMAGES = ["plain", "slow", "checked", "stubborn"] as const;
export const ENDING_IMAGES = ["once", "crash", "flaky", "sick", "missing"] as const;

export function isLongRunning(image: string | undefined): boolean {
  return LONG_RUNNING_IMAGES.some((name) => name === nameOf(image));
}

/** @param image may have a tag, which changes the template but not the behaviour */
export function behaviourOf(image: string | undefined, random: Random): ContainerBehaviour {
  const behaviour: Behaviour = IMAGES[nameOf(image)];
  const usual = {
    prepareMs: random.below(400),
    startMs: random.below(200),
    stopMs: random.below(300),
  };
  return {
    ...DEFAULT_BEHAVIOUR,
    ...usual,
    ...behaviour(random),
    ...(isProbed(image) && unreadyPeriods(random)),
  };
}

/** Whether services with this image have a readiness check. */
export function isProbed(image = ""): boolean {
  return isLongRunning(image) && /[0-2]$/.test(image);
}

function unreadyPeriods(random: Random): Pick<ContainerBehaviour, "unready"> {
  const fromMs = 3_000 + random.below(6_000);
  return {
    unready: [
      { fromMs: 0, untilMs: random.below(4_000) },
      { fromMs, untilMs: fromMs + random.below(6_000) },
    ],
  };
}

function nameOf(image: string | undefined): Image {
  const [name = ""] = (image ?? "").split(":");
  return name in IMAGES ? (name as Image) : "plain";
}
