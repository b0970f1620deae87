/** Go's `time.Duration` and `time.Time`, with the methods that templates call. */
import {
  goDuration,
  HOUR_NS,
  MINUTE_NS,
  NS_PER_MS,
  NS_PER_US,
  SECOND_NS,
} from "../../core/time.js";
import { GoValue } from "./values.js";

/** A method with arguments: `{{.CreatedAt.Format "2006-01-02"}}`. */
export type GoMethod = (...args: readonly unknown[]) => unknown;

export class GoDuration extends GoValue {
  readonly #nanoseconds: number;

  constructor(nanoseconds: number) {
    super();
    this.#nanoseconds = nanoseconds;
  }

  override get number(): number {
    return this.#nanoseconds;
  }

  override get isTrue(): boolean {
    return this.number !== 0;
  }

  field(name: string): unknown {
    switch (name) {
      case "Nanoseconds":
        return this.number;
      case "Microseconds":
        return Math.trunc(this.number / NS_PER_US);
      case "Milliseconds":
        return Math.trunc(this.number / NS_PER_MS);
      case "Seconds":
        return this.number / SECOND_NS;
      case "Minutes":
        return this.number / MINUTE_NS;
      case "Hours":
        return this.number / HOUR_NS;
      case "String":
        return this.toString();
      default:
        return undefined;
    }
  }

  override toString(): string {
    return goDuration(this.number);
  }

  toJSON(): number {
    return this.number;
  }
}

const ZERO_TIME = "0001-01-01T00:00:00Z";
const MONTHS =
  "January February March April May June July August September October November December";
const DAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday";

/** A time in UTC, as the daemon sends it. */
export class GoTime extends GoValue {
  readonly #date: Date;
  /** The fraction of a second: up to nine digits without trailing zeros. */
  readonly #fraction: string;

  /** @param text as of RFC 3339; undefined is Go's zero time */
  constructor(text: string = ZERO_TIME) {
    super();
    this.#date = new Date(text);
    this.#fraction = (/\.(\d+)/.exec(text)?.[1] ?? "").slice(0, 9).replace(/0+$/, "");
  }

  override get number(): number {
    return this.#date.getTime();
  }

  field(name: string): unknown {
    const date = this.#date;
    const fields: Readonly<Record<string, () => unknown>> = {
      Unix: () => Math.floor(date.getTime() / 1000),
      UnixMilli: () => date.getTime(),
      UnixNano: () =>
        Number(`${Math.floor(date.getTime() / 1000)}${this.#fraction.padEnd(9, "0")}`),
      Year: () => date.getUTCFullYear(),
      Month: () => MONTHS.split(" ")[date.getUTCMonth()],
      Day: () => date.getUTCDate(),
      Weekday: () => DAYS.split(" ")[date.getUTCDay()],
      Hour: () => date.getUTCHours(),
      Minute: () => date.getUTCMinutes(),
      Second: () => date.getUTCSeconds(),
      IsZero: () => date.getTime() === Date.parse(ZERO_TIME),
      UTC: () => this,
      String: () => this.toString(),
      Format: () => ((layout: unknown) => this.#format(String(layout))) satisfies GoMethod,
    };
    return Object.hasOwn(fields, name) ? fields[name]?.() : undefined;
  }

  override toString(): string {
    return this.#format("2006-01-02 15:04:05.999999999 -0700 MST");
  }

  toJSON(): string {
    return this.#format("2006-01-02T15:04:05.999999999Z07:00");
  }

  /** Replaces the parts of Go's reference time, `Mon Jan 2 15:04:05 MST 2006`. */
  #format(layout: string): string {
    const date = this.#date;
    const two = (value: number): string => String(value).padStart(2, "0");
    const month = MONTHS.split(" ")[date.getUTCMonth()] ?? "";
    const day = DAYS.split(" ")[date.getUTCDay()] ?? "";
    const hours = date.getUTCHours();
    const parts: Readonly<Record<string, string>> = {
      "2006": String(date.getUTCFullYear()).padStart(4, "0"),
      "06": two(date.getUTCFullYear() % 100),
      January: month,
      Jan: month.slice(0, 3),
      "01": two(date.getUTCMonth() + 1),
      "1": String(date.getUTCMonth() + 1),
      Monday: day,
      Mon: day.slice(0, 3),
      "02": two(date.getUTCDate()),
      _2: String(date.getUTCDate()).padStart(2),
      "2": String(date.getUTCDate()),
      "15": two(hours),
      "03": two(hours % 12 || 12),
      "3": String(hours % 12 || 12),
      "04": two(date.getUTCMinutes()),
      "4": String(date.getUTCMinutes()),
      "05": two(date.getUTCSeconds()),
      "5": String(date.getUTCSeconds()),
      PM: hours < 12 ? "AM" : "PM",
      MST: "UTC",
      "Z07:00": "Z",
      "-07:00": "+00:00",
      "-0700": "+0000",
    };
    return layout.replace(LAYOUT_PART, (part) => {
      if (!/^[.,]/.test(part)) return parts[part] ?? part;
      const digits = this.#fraction.padEnd(9, "0").slice(0, part.length - 1);
      // `.000` keeps trailing zeros, `.999` drops them.
      const shown = part.endsWith("9") ? digits.replace(/0+$/, "") : digits;
      return shown === "" ? "" : `${part.charAt(0)}${shown}`;
    });
  }
}

const LAYOUT_PART =
  /2006|January|Jan|Monday|Mon|MST|Z07:00|-07:00|-0700|PM|[.,](?:0+|9+)(?!\d)|0[1-6]|15|_2|[1-5]/g;
