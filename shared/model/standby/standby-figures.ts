/** What a host measures of its rounds. */

export interface StandbyFigures {
  /** The volumes of which this host receives rounds, by the keys of their records. */
  readonly ages: readonly { readonly key: string; readonly ageMs: number }[];
  readonly sentBytes: number;
  readonly failedRounds: number;
}
