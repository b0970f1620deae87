/**
 * HTTP requests from inside a network, each on a new connection: a fixed number, or at a steady
 * rate. Reports answers and failures.
 */
import { patienceMs } from "../setup/patience.js";

export interface Requests {
  /** Several, separated by spaces, take turns. */
  readonly url: string;
  readonly method?: "GET" | "POST";
  readonly count: number;
  /** 0: as fast as possible, eight at a time. */
  readonly perSecond: number;
  /** Path of a file that ends the requests once it exists. For a steady rate only. */
  readonly until?: string;
}

export interface Answers {
  readonly sent: number;
  /** Count by answer. */
  readonly answers: Readonly<Record<string, number>>;
  /** Count by error. */
  readonly failures: Readonly<Record<string, number>>;
}

/** Slower requests count as failed. */
const LIMIT_MS = patienceMs(10_000);

const PROGRAM = `
const [url, count, perSecond, until, method] = process.argv.slice(1);
const answers = {}, failures = {}, urls = url.split(" ");
let sent = 0;
const note = (on, what) => { on[what] = (on[what] || 0) + 1; };
const one = () => new Promise((resolve) => {
  sent += 1;
  const request = require("http").get(urls[sent % urls.length], { method, agent: false, timeout: ${LIMIT_MS} }, (response) => {
    let text = "";
    response.on("data", (data) => { text += data; });
    response.on("end", () => { note(answers, response.statusCode + " " + text.trim()); resolve(); });
    response.on("error", (error) => { note(failures, error.code || error.message); resolve(); });
  });
  const begunMs = performance.now();
  request.on("timeout", () => {
    const from = request.socket ? " from " + request.socket.localPort : "";
    const stage = request.socket && !request.socket.connecting ? "answered nothing" + from : "nobody there" + from;
    request.destroy(new Error(stage + ", begun " + (begunMs / 1000).toFixed(1) + " s after the first of " + sent));
  });
  request.on("error", (error) => { note(failures, error.code || error.message); resolve(); });
});
const all = [];
const end = () => Promise.all(all).then(() => console.log(JSON.stringify({ sent, answers, failures })));
if (perSecond === "0") {
  let left = Number(count);
  const work = async () => { while (left-- > 0) await one(); };
  for (let i = 0; i < 8; i++) all.push(work());
  end();
} else {
  const begun = performance.now();
  const timer = setInterval(() => {
    const due = Math.min(Number(count), (performance.now() - begun) * Number(perSecond) / 1000);
    while (all.length < due) all.push(one());
    if (all.length >= Number(count) || (until && require("fs").existsSync(until))) { clearInterval(timer); end(); }
  }, Math.max(2, 1000 / Number(perSecond)));
}
`;

/** The command of a program that prints its `Answers` as JSON. */
export function requestCommand({
  url,
  count,
  perSecond,
  until = "",
  method = "GET",
}: Requests): [string, ...string[]] {
  return [process.execPath, "-e", PROGRAM, url, String(count), String(perSecond), until, method];
}
