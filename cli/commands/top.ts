/** `skep top`: nodes, services and tasks with what they use, live in the terminal. */
import type { ClusterUsage } from "../../shared/docker-api/cluster-usage.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { printable } from "../../shared/printable-text.js";
import { defineCommand, NO_ARGUMENTS } from "../command.js";
import type { CommandContext } from "../context.js";
import { NO_RETRY } from "../daemon/failover.js";
import { UsageError } from "../errors.js";
import { writeControls } from "../printable-output.js";
import { INITIAL_STATE, pressKeys, type ScreenState } from "../top/core/screen-state.js";
import { type UsageRows, usageRows } from "../top/core/usage-rates.js";
import { drawScreen, type ScreenLine } from "../top/draw-screen.js";

/** Long enough that reading the usage costs the engines little. */
const PERIOD_MS = 2_000;
/** The time until the first rates. */
const FIRST_PERIOD_MS = 1_000;

const ENTER_SCREEN = "\u001B[?1049h\u001B[?25l";
const LEAVE_SCREEN = "\u001B[?25h\u001B[?1049l";
const HOME = "\u001B[H";
const CLEAR_REST_OF_LINE = "\u001B[K";
const REVERSE = "\u001B[7m";
const NORMAL = "\u001B[0m";

const NO_ROWS: UsageRows = { nodes: [], services: [], tasks: [] };

export const topCommand = defineCommand({
  name: "top",
  summary: "Show what nodes, services and tasks use, live in the terminal",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run(context) {
    const { input, stdout } = context;
    if (!input.isTerminal || !stdout.isTerminal)
      throw new UsageError(
        "'skep top' needs a terminal; 'skep service stats --no-stream' does not",
      );
    const first = await context.client.request("GET /skep/v1/usage");
    const restore = input.startRawMode();
    writeControls(stdout, ENTER_SCREEN);
    try {
      await new Console(context, first).run();
    } finally {
      writeControls(stdout, LEAVE_SCREEN);
      restore();
    }
  },
});

class Console {
  readonly #context: CommandContext;
  #state: ScreenState = INITIAL_STATE;
  #usage: ClusterUsage;
  #rows: UsageRows = NO_ROWS;
  /** The error of the last refresh, if that has failed. */
  #problem = "";

  constructor(context: CommandContext, usage: ClusterUsage) {
    this.#context = context;
    this.#usage = usage;
    this.#rows = usageRows(undefined, usage);
  }

  /** Runs until the user quits. */
  async run(): Promise<void> {
    const { clock, input, interrupted } = this.#context;
    const quit = new AbortController();
    const signal = AbortSignal.any([interrupted, quit.signal]);
    const keys = input.open();
    const onKeys = (typed: Buffer): void => {
      this.#state = pressKeys(this.#state, typed.toString("utf8"));
      if (this.#state.mode === "quit") quit.abort(new Error("the user quits"));
      else this.#draw();
    };
    keys.on("data", onKeys);
    const stopResizing = input.onResize(() => this.#draw());
    this.#draw();
    try {
      await clock.sleep(FIRST_PERIOD_MS, signal);
      for (;;) {
        await this.#refresh();
        this.#draw();
        await clock.sleep(PERIOD_MS, signal);
      }
    } catch (error) {
      if (!quit.signal.aborted) throw error;
    } finally {
      keys.off("data", onKeys);
      stopResizing();
    }
  }

  /** A manager that is away for a moment does not end the display. */
  async #refresh(): Promise<void> {
    try {
      const usage = await this.#context.client.withRetry(NO_RETRY).request("GET /skep/v1/usage");
      this.#rows = usageRows(this.#usage, usage);
      this.#usage = usage;
      this.#problem = "";
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      this.#problem = error.message;
    }
  }

  #draw(): void {
    const { input, stdout } = this.#context;
    const size = input.windowSize();
    if (size === undefined || this.#state.mode === "quit") return;
    const lines = drawScreen(this.#rows, this.#state, size);
    const [summary, ...rest] = lines;
    const first =
      this.#problem === "" ? summary : { text: printable(this.#problem), style: "bar" as const };
    const drawn = [...(first === undefined ? [] : [first]), ...rest].map(styled);
    writeControls(stdout, HOME + drawn.join("\r\n"));
  }
}

function styled({ style, text }: ScreenLine): string {
  return style === "bar"
    ? `${REVERSE}${text}${NORMAL}${CLEAR_REST_OF_LINE}`
    : `${text}${CLEAR_REST_OF_LINE}`;
}
