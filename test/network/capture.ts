/** Captures packets with tcpdump, to see what somebody on the wire could read. */
import { spawn } from "node:child_process";

import { expect } from "vitest";

import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { eventuallyPasses } from "../e2e/eventually.js";
import { commandLine } from "../setup/command-line.js";
import { commandIn } from "../virtual-machine/guest-system.js";

type Command = readonly [string, ...string[]];

export interface Wire {
  /** Wraps a command, so that it runs in the network namespace of the device. */
  readonly inside: (command: Command) => Command;
  readonly device: string;
  /** An address behind the device. */
  readonly neighbour: string;
}

const TCPDUMP = { name: "tcpdump", packages: ["tcpdump"], dependencies: "included" } as const;
/** A last packet with this text shows that tcpdump has passed on all earlier ones. */
const END = "the end of the capture";

/** @returns the packets that crossed the device while `act` ran, with one character for each byte */
export async function capturePackets(wire: Wire, act: () => Promise<unknown>): Promise<string> {
  const tcpdump = commandIn(await provideDebianPackages(TCPDUMP), "usr/bin/tcpdump");
  const options = ["-i", wire.device, "-n", "-Z", "root", "--immediate-mode", "-U", "-w", "-"];
  const [program, ...args] = wire.inside([...tcpdump, ...options]);
  const capture = spawn(program, args);
  let packets = "";
  let messages = "";
  capture.stdout.setEncoding("latin1").on("data", (text: string) => (packets += text));
  capture.stderr.setEncoding("utf8").on("data", (text: string) => (messages += text));
  try {
    await eventuallyPasses(async () => expect(messages).toContain("listening on"));
    await act();
    const bash = commandLine(wire.inside(["bash"]), process.env);
    await eventuallyPasses(async () => {
      await bash.output(["-c", `echo ${END} > /dev/udp/${wire.neighbour}/9`]);
      expect(packets.includes(END)).toBe(true);
    });
    return packets;
  } finally {
    capture.stdout.destroy(); // the next packet ends it, also if the signal only reaches nsenter
    capture.kill();
  }
}
