/** `skep port-forward`: local ports that lead to the ports of a task, on any host. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIP, isIPv6, type Socket } from "node:net";
import type { Duplex } from "node:stream";

import { DatagramDecoder, encodeDatagram } from "../../shared/datagrams.js";
import { formatHostPort } from "../../shared/rpc/host-port.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { type CommandContext, printLine } from "../context.js";
import { BadValueError, UsageError } from "../errors.js";
import { namesOf, PROJECT_SERVICES } from "../flags/completion-sources.js";
import { single } from "../flags/flag.js";
import { type ForwardedPort, parseForwardedPort } from "../flags/forwarded-port.js";
import { containerReference, projectTasks, REPLICA_FLAGS } from "./task-reference.js";

/** A UDP client that is silent for this time has ended: UDP has no end of its own. */
const UDP_IDLE_MS = 60_000;

interface Forwarding extends ForwardedPort {
  readonly task: string;
  /** Local address to listen on. */
  readonly address: string;
}

export const portForwardCommand = defineCommand({
  name: "port-forward",
  summary: "Forward local ports to the ports of a task, on any host",
  synopsis: "[OPTIONS] TASK|SERVICE [LOCAL:]PORT[/udp] [[LOCAL:]PORT[/udp]...]",
  arguments: { ...AT_LEAST_ONE_ARGUMENT, min: 2 },
  completion: { kind: "positions", sources: [{ ...PROJECT_SERVICES, otherwise: namesOf("task") }] },
  flags: {
    ...REPLICA_FLAGS,
    address: single("ip", "Local address to listen on (default 127.0.0.1)", parseAddress),
  },
  async run(context, { flags, args: [name = "", ...ports] }) {
    const { client, interrupted, stdout } = context;
    const { address = "127.0.0.1" } = flags;
    const forwarded = ports.map(parseForwardedPort);
    const [projectTask] = (await projectTasks(context, name, flags)) ?? [];
    const task = projectTask ?? (await containerReference(client, name));
    // Reports an unknown task now, not at the first connection.
    await client.request("GET /containers/:id/json", { id: task });
    for (const port of forwarded) {
      const forwarding = { ...port, address, task };
      const listen = port.protocol === "tcp" ? forwardStreams : forwardDatagrams;
      const local = formatHostPort({ host: address, port: await listen(context, forwarding) });
      const suffix = port.protocol === "udp" ? "/udp" : "";
      printLine(stdout, `Forwarding ${local}${suffix} to port ${port.remote} of ${name}`);
    }
    if (!interrupted.aborted) await once(interrupted, "abort");
    throw interrupted.reason as Error;
  },
});

/** @throws BadValueError */
function parseAddress(text: string): string {
  if (isIP(text) === 0) throw new BadValueError("must be an IP address");
  return text;
}

function open({ client }: CommandContext, { protocol, remote, task }: Forwarding): Promise<Duplex> {
  return client.hijack("POST /skep/v1/containers/:id/connect", {
    id: task,
    query: { port: remote, protocol },
  });
}

/** @returns the local port */
async function forwardStreams(context: CommandContext, forwarding: Forwarding): Promise<number> {
  const { interrupted } = context;
  const { address, local } = forwarding;
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
    void forwardStream(context, forwarding, socket);
  });
  server.listen({ host: address, port: local, signal: interrupted });
  await once(server, "listening").catch(explainListen);
  return (server.address() as { readonly port: number }).port;
}

async function forwardStream(
  context: CommandContext,
  forwarding: Forwarding,
  socket: Socket,
): Promise<void> {
  socket.on("error", () => socket.destroy());
  try {
    const remote = await open(context, forwarding);
    socket.on("close", () => remote.destroy());
    remote.on("close", () => socket.destroySoon());
    socket.pipe(remote).pipe(socket);
    socket.resume();
  } catch (error) {
    report(context, error);
    socket.destroy();
  }
}

/** Opens a connection for each local client, so that each answer returns to the right client. */
async function forwardDatagrams(context: CommandContext, forwarding: Forwarding): Promise<number> {
  const { clock, interrupted } = context;
  const { address, local } = forwarding;
  const server = createSocket({ type: isIPv6(address) ? "udp6" : "udp4", signal: interrupted });
  const clients = new Map<string, (datagram: Buffer) => void>();
  server.on("message", (datagram, { address: host, port }) => {
    const key = formatHostPort({ host, port });
    const known = clients.get(key);
    if (known !== undefined) {
      known(datagram);
      return;
    }
    const remote = open(context, forwarding);
    let timer = clock.after(UDP_IDLE_MS, () => undefined);
    const send = (next: Buffer): void => {
      timer.cancel();
      timer = clock.after(UDP_IDLE_MS, () => void remote.then((connection) => connection.end()));
      remote.then(
        (connection) => connection.write(encodeDatagram(next)),
        () => undefined,
      );
    };
    clients.set(key, send);
    send(datagram);
    const end = (): void => {
      timer.cancel();
      clients.delete(key);
    };
    remote.then(
      (connection) => {
        const decoder = new DatagramDecoder();
        connection.on("data", (chunk: Buffer) => {
          for (const answer of decoder.push(chunk)) server.send(answer, port, host);
        });
        connection.on("close", end);
      },
      (error: unknown) => {
        end();
        report(context, error);
      },
    );
  });
  server.bind({ address, port: local });
  await once(server, "listening").catch(explainListen);
  return server.address().port;
}

function report({ interrupted, stderr }: CommandContext, error: unknown): void {
  if (!interrupted.aborted) printLine(stderr, (error as Error).message);
}

function explainListen(error: unknown): never {
  throw new UsageError(`cannot listen: ${(error as Error).message}`, { cause: error });
}
