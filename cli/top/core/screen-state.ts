/** What `skep top` shows, and how keys change it. */
export const VIEWS = ["nodes", "services", "tasks"] as const;
export type ViewName = (typeof VIEWS)[number];

export const SORT_ORDERS = ["name", "cpu", "memory", "restarts"] as const;
export type SortOrder = (typeof SORT_ORDERS)[number];

export interface ScreenState {
  readonly view: ViewName;
  readonly sort: SortOrder;
  /** Rows without this text are hidden. */
  readonly filter: string;
  /** In the mode `filter`, typed keys are added to the filter. */
  readonly mode: "filter" | "keys" | "quit";
  /** The first row that is shown. */
  readonly offset: number;
}

export const INITIAL_STATE: ScreenState = {
  view: "tasks",
  sort: "cpu",
  filter: "",
  mode: "keys",
  offset: 0,
};

const VIEW_KEYS: Readonly<Record<string, ViewName>> = { n: "nodes", s: "services", t: "tasks" };
const SORT_KEYS: Readonly<Record<string, SortOrder>> = {
  a: "name",
  c: "cpu",
  m: "memory",
  r: "restarts",
};
const SCROLL_KEYS: Readonly<Record<string, number>> = {
  "\u001B[A": -1,
  "\u001B[B": 1,
  "\u001B[5~": -10,
  "\u001B[6~": 10,
};
const CTRL_C = "\u0003";
const BACKSPACE = "\u007F";
const ESCAPE = "\u001B";
/** An escape sequence of a function key, or one character. */
// oxlint-disable-next-line no-control-regex -- terminals send control characters
const KEY = /\u001B\[[\d;]*[A-Za-z~]|[^]/gu;

/** @param input as the terminal sends it: one key or several */
export function pressKeys(state: ScreenState, input: string): ScreenState {
  return (input.match(KEY) ?? []).reduce(pressKey, state);
}

function pressKey(state: ScreenState, key: string): ScreenState {
  if (key === CTRL_C) return { ...state, mode: "quit" };
  if (state.mode === "filter") return editFilter(state, key);
  const view = VIEW_KEYS[key];
  if (view !== undefined) return { ...state, view, offset: 0 };
  const sort = SORT_KEYS[key];
  if (sort !== undefined) return { ...state, sort, offset: 0 };
  const rows = SCROLL_KEYS[key];
  if (rows !== undefined) return { ...state, offset: Math.max(0, state.offset + rows) };
  if (key === "\t") return { ...state, view: nextView(state.view), offset: 0 };
  if (key === "/") return { ...state, mode: "filter" };
  if (key === ESCAPE) return { ...state, filter: "", offset: 0 };
  return key === "q" ? { ...state, mode: "quit" } : state;
}

function editFilter(state: ScreenState, key: string): ScreenState {
  const { filter } = state;
  if (key === "\r" || key === "\n") return { ...state, mode: "keys" };
  if (key === ESCAPE) return { ...state, filter: "", mode: "keys", offset: 0 };
  if (key === BACKSPACE || key === "\b")
    return { ...state, filter: filter.slice(0, -1), offset: 0 };
  return key < " " || key.length > 2 ? state : { ...state, filter: filter + key, offset: 0 };
}

function nextView(view: ViewName): ViewName {
  return VIEWS[(VIEWS.indexOf(view) + 1) % VIEWS.length] ?? "tasks";
}
