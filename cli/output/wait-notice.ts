/**
 * Says that a command waits for the cluster. In a terminal the line is erased afterwards, because a
 * progress display finds its rows by counting lines.
 */
import { type OutputStream, printLine } from "../context.js";
import type { WaitNotice } from "../daemon/failover.js";
import { writeControls } from "../printable-output.js";

const ERASE_LINE = "\r\u001b[2K";

export function waitNotice(stream: OutputStream): WaitNotice {
  let waitingRequests = 0;
  return {
    begin(reason) {
      waitingRequests++;
      if (waitingRequests > 1) return;
      const line = `Waiting for the cluster: ${reason}`;
      if (stream.isTerminal) stream.write(line.slice(0, stream.columns - 1));
      else printLine(stream, line);
    },
    end() {
      waitingRequests--;
      if (waitingRequests === 0 && stream.isTerminal) writeControls(stream, ERASE_LINE);
    },
  };
}
