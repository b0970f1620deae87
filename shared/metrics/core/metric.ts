/** A metric that is read from the state at each scrape, in the terms of Prometheus' text format. */
export interface Metric {
  /** The name, with its unit, and `_total` for a counter. */
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly samples: readonly Sample[];
}

export interface Sample {
  readonly value: number;
  /** The series of a histogram to which the sample belongs. */
  readonly suffix?: "_bucket" | "_count" | "_sum";
  /** The values of labels come from a small set, or name objects of which a cluster has few. */
  readonly labels?: Readonly<Record<string, string>>;
}

export function gauge(name: string, help: string, samples: readonly Sample[]): Metric {
  return { name, help, type: "gauge", samples };
}

/** One sample, or none while there is no value. */
export function oneSample(value: number | undefined): readonly Sample[] {
  return value === undefined ? [] : [{ value }];
}

/** One sample for each possible state: 1 for the current one, 0 for the others. */
export function stateSamples(
  label: string,
  states: readonly string[],
  current: string | undefined,
): readonly Sample[] {
  if (current === undefined) return [];
  return states.map((state) => ({ value: Number(state === current), labels: { [label]: state } }));
}
