/** What a row of the table of settings says, which names follow from it, and how its value is read. */
import { type Syntax, syntaxProblem } from "./syntax.js";

export type Labels = Readonly<Record<string, string>>;

/** The kinds of objects that have labels. */
export type LabelPlace =
  | "cluster"
  | "config"
  | "container"
  | "network"
  | "node"
  | "secret"
  | "service"
  | "volume";

/** The mappings of a Compose file that have keys of Skep, with their paths. */
export const COMPOSE_SECTIONS = {
  service: "services.NAME",
  update: "services.NAME.deploy.update_config",
  volume: "volumes.NAME",
} as const;
export type ComposeSection = keyof typeof COMPOSE_SECTIONS;

/** In a label, this word stands for the name of a volume. */
export const VOLUME = "VOLUME";

interface Row<T> {
  /** The text for `--help` and the reference. */
  readonly summary: string;
  readonly syntax: Syntax<T>;
  readonly default?: string;
  /** The role that may cause the setting's effect directly. */
  readonly role: "operator" | "admin";
  /** The values, or items of a list, that are open to operators nevertheless. */
  readonly harmless?: readonly string[];
  /** Other spellings of the name of a service's setting, which are accepted and not taught. */
  readonly aliases?: readonly string[];
  /** The spelling that earlier releases read. The label is stored with it. */
  readonly formerName?: string;
  /** Names that differ from those that the row's name gives. */
  readonly flag?: string;
  readonly key?: string;
  /** The flag and the key do more than set the label, and have code of their own. */
  readonly hasOwnNotation?: true;
}

interface Heading {
  readonly title: string;
  /** The page of the manual that explains these settings. */
  readonly page: string;
  readonly place: LabelPlace;
  readonly labelPrefix: string;
  /** The beginning of the flags' names. If it is absent, the settings have no flags. */
  readonly flagPrefix?: string;
  /** The mapping with the settings in a Compose file. Options of containers are keys of the service. */
  readonly compose?: {
    readonly section: ComposeSection;
    readonly key: `x-${string}`;
    readonly alias?: string;
    /** The values that a mapping has unless it gives others, by key. */
    readonly implied?: Labels;
    /** The row whose value can be written in place of the mapping. */
    readonly short?: string;
  };
  /** The row that switches the others on. Its label and its flag are the prefixes alone. */
  readonly main?: string;
  /**
   * A group without a main row may name a row here. The value 0 for that row's flag removes all settings of the group.
   */
  readonly switch?: string;
  /** What happens to other labels with the prefix. */
  readonly unknown: "refused" | "ignored";
  readonly emptyIsAbsent?: true;
  readonly isTrimmed?: true;
  /** Docker Swarm behaves as these settings say, so `skep export` does not list them as lost. */
  readonly worksInDocker?: true;
}

export interface Setting<T = unknown> extends Omit<Row<T>, "flag" | "key"> {
  /** The row's key in the table, such as `maxDelay`. */
  readonly id: string;
  /** The setting's name, such as `max-delay`. */
  readonly name: string;
  /** The label as it is stored, such as `skep.schedule.max-delay`. */
  readonly label: string;
  /** The flag, such as `schedule-max-delay`. */
  readonly flag: string | undefined;
  /** The key in a Compose file, such as `max_delay`. */
  readonly key: string | undefined;
  readonly heading: Heading;
}

type Rows = Readonly<Record<string, Row<unknown>>>;
type ValueOf<R> = R extends Row<infer T> ? T : never;

export interface Group extends Heading {
  readonly settings: readonly Setting[];
}

interface TypedGroup<R extends Rows> extends Group {
  readonly rows: { readonly [Id in keyof R]: Setting<ValueOf<R[Id]>> };
  readonly labels: { readonly [Id in keyof R]: string };
  /** The values of all settings, as `readSetting` gives them. */
  readonly read: (labels: Labels | undefined) => Values<R>;
}

type Values<R extends Rows> = { readonly [Id in keyof R]?: ValueOf<R[Id]> } & {
  readonly [Id in keyof R as R[Id] extends { default: string } ? Id : never]: ValueOf<R[Id]>;
};

export function group<R extends Rows>(heading: Heading, rows: R): TypedGroup<R> {
  const settings = Object.entries(rows).map(([id, row]) => withNames(heading, id, row));
  const byId = (valueOf: (setting: Setting) => unknown): object => {
    const values: Record<string, unknown> = {};
    for (const setting of settings) {
      const value = valueOf(setting);
      if (value !== undefined) values[setting.id] = value;
    }
    return values;
  };
  // Each value comes from the row of the same key.
  return {
    ...heading,
    settings,
    rows: byId((setting) => setting) as TypedGroup<R>["rows"],
    labels: byId(({ label }) => label) as TypedGroup<R>["labels"],
    read: (labels) => byId((setting) => readSetting(setting, labels)) as Values<R>,
  };
}

/** An invalid value counts as absent. Only a leader of an earlier release stores one. */
export function readSetting<T>(setting: Setting<T>, labels: Labels | undefined): T | undefined {
  const { default: initial, label, syntax } = setting;
  const text = givenText(setting, labels?.[label]);
  const value = text === undefined ? undefined : syntax.parse(text);
  return value ?? (initial === undefined ? undefined : syntax.parse(initial));
}

/** @returns a phrase that follows the setting's name and a colon */
export function valueProblem(setting: Setting, value: string | undefined): string | undefined {
  const text = givenText(setting, value);
  return text === undefined ? undefined : syntaxProblem(setting.syntax, text);
}

/** Returns the text of a label, trimmed if its group says so; undefined if it sets nothing. */
export function givenText({ heading }: Setting, text: string | undefined): string | undefined {
  const given = heading.isTrimmed ? text?.trim() : text;
  return given === "" && heading.emptyIsAbsent ? undefined : given;
}

/** Whether the `false` or the 0 of a flag or a key means the same as no label. */
export function isOff({ default: initial, syntax }: Setting, value: unknown): boolean {
  const isZero = value === false || (syntax.notation === "bytes" && Number(value) === 0);
  return isZero && initial === undefined;
}

/** The value, or the first item of a list, that only administrators may set. */
export function valueForAdmins(setting: Setting, label: string | undefined): string | undefined {
  const { harmless = [], role, syntax } = setting;
  const text = givenText(setting, label);
  if (role !== "admin" || text === undefined) return undefined;
  return (syntax.items?.(text) ?? [text]).find((item) => !harmless.includes(item));
}

/** The label as the manual and the messages write it. */
export function taughtLabel({ formerName, heading, label, name }: Setting): string {
  return formerName === undefined ? label : `${heading.labelPrefix}.${name}`;
}

/** The flag for one spelling of a setting's name. */
export function flagNamed({ flagPrefix }: Heading, name: string): string {
  return flagPrefix ? `${flagPrefix}-${name}` : name;
}

function withNames(heading: Heading, id: string, row: Row<unknown>): Setting {
  const { compose, flagPrefix, labelPrefix, main, place } = heading;
  const name = id.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  const hasKey = compose !== undefined || (place === "container" && id !== main);
  return {
    label: id === main ? labelPrefix : `${labelPrefix}.${row.formerName ?? name}`,
    flag: id === main || flagPrefix === undefined ? flagPrefix : flagNamed(heading, name),
    key: hasKey ? name.replaceAll("-", "_") : undefined,
    ...row,
    id,
    name,
    heading,
  };
}
