/** Orders name a copy by both its name and its id, so a late or outdated order cannot change another copy. */
export interface CopyName {
  readonly name: string;
  readonly id: string;
}
