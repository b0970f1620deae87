/** A terminal that is connected to a new shell in a task. */
import "@xterm/xterm/css/xterm.css";

import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";

import { openWebSocket, request } from "../api/requests.js";

const SHELL = {
  AttachStdin: true,
  AttachStdout: true,
  AttachStderr: true,
  Tty: true,
  Cmd: ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"],
  Env: ["TERM=xterm-256color"],
};

interface TerminalOptions {
  readonly parent: HTMLElement;
  readonly taskId: string;
  /** Tab belongs to the shell, so another key moves the focus out. */
  readonly onLeave: () => void;
}

/** @throws Error if the API refuses a shell */
export async function openTerminal(
  { onLeave, parent, taskId }: TerminalOptions,
  closed: AbortSignal,
): Promise<void> {
  const { Id: execId } = await request("POST /containers/:id/exec", { id: taskId, body: SHELL });
  if (closed.aborted) return;
  const terminal = new Terminal({ fontFamily: "monospace", fontSize: 14, screenReaderMode: true });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(parent);
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => {
    const leaves = shiftKey && key === "Escape";
    if (leaves) onLeave();
    return !leaves;
  });
  const socket = connect(terminal, execId);
  const size = new ResizeObserver(() => fit.fit());
  size.observe(parent);
  terminal.focus();
  closed.addEventListener("abort", () => {
    size.disconnect();
    socket.close();
    terminal.dispose();
  });
}

function connect(terminal: Terminal, execId: string): WebSocket {
  const socket = openWebSocket("GET /skep/v1/exec/:id/ws", { id: execId });
  socket.binaryType = "arraybuffer";
  const resize = (): void => {
    const query = { h: terminal.rows, w: terminal.cols };
    // The API refuses a resize after the shell has ended.
    request("POST /exec/:id/resize", { id: execId, query }).catch(() => undefined);
  };
  // The first output shows that the shell has started, and only then can it be resized.
  const onFirstOutput = (): void => {
    resize();
    terminal.onResize(resize);
    terminal.onData((keys) => socket.send(keys));
  };
  socket.addEventListener("message", onFirstOutput, { once: true });
  socket.addEventListener("message", ({ data }) =>
    terminal.write(new Uint8Array(data as ArrayBuffer)),
  );
  socket.addEventListener("close", () => terminal.write("\r\n[The connection has ended.]"));
  return socket;
}
