/** Durations, counted by the smallest bucket that they fit into. */
import { SECOND_MS } from "../model/time.js";
import type { Metric, Sample } from "./core/metric.js";
import { type LabelValues, Series } from "./series.js";

export interface HistogramOptions<Labels extends readonly string[]> {
  readonly name: `${string}_seconds`;
  readonly help: string;
  readonly labels: Labels;
  /** Upper bounds in seconds, ascending. */
  readonly buckets: readonly number[];
}

/** All that a part needs to record durations without labels. */
export type DurationRecorder = Pick<Histogram<readonly []>, "observeMs">;

interface Distribution {
  /** Per bucket, and one for longer durations. */
  readonly counts: number[];
  sumMs: number;
}

export class Histogram<const Labels extends readonly string[]> implements Metric {
  readonly type = "histogram";
  readonly name: string;
  readonly help: string;
  readonly #buckets: readonly number[];
  readonly #series: Series<Labels, Distribution>;

  constructor({ buckets, help, labels, name }: HistogramOptions<Labels>) {
    this.name = name;
    this.help = help;
    this.#buckets = buckets;
    this.#series = new Series(labels, () => ({
      counts: Array.from({ length: buckets.length + 1 }, () => 0),
      sumMs: 0,
    }));
  }

  observeMs(durationMs: number, ...labels: LabelValues<Labels>): void {
    const distribution = this.#series.of(labels);
    const seconds = durationMs / SECOND_MS;
    let at = 0;
    while (seconds > (this.#buckets[at] ?? Infinity)) at++;
    distribution.counts[at] = (distribution.counts[at] ?? 0) + 1;
    distribution.sumMs += durationMs;
  }

  get samples(): readonly Sample[] {
    return [...this.#series].flatMap(({ labels, value: { counts, sumMs } }) => {
      let count = 0;
      const buckets = counts.map((inBucket, at): Sample => {
        const le = String(this.#buckets[at] ?? "+Inf");
        return { suffix: "_bucket", labels: { ...labels, le }, value: (count += inBucket) };
      });
      return [
        ...buckets,
        { suffix: "_sum", labels, value: sumMs / SECOND_MS },
        { suffix: "_count", labels, value: count },
      ];
    });
  }
}
