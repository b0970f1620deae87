/**
 * The container of one order. It waits for a script, runs it once and keeps the result, so the run
 * depends on no connection, and any leader can collect it. Its folder is in memory.
 */
import { SECOND_NS } from "../../../../../../shared/core/time.js";
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { DNS_CHALLENGE_LABEL } from "../../../../../../shared/model/dns-challenge.js";
import { canRunRouter, type Node, nodeAvailability } from "../../../../../../shared/model/node.js";

/**
 * lego would leave its TXT record behind at a signal. The shell runs a trap only after its present
 * command, so a stop waits for lego, and a little for the leader.
 */
const MAIN = `trap exit TERM
until [ -e job ]; do sleep 0.2; done
(sh job >log 2>&1; status=$?; rm -rf accounts; : >job; echo $status >status; sleep 5)
while :; do sleep 1; done`;
const STOP_GRACE_NS = 120 * SECOND_NS;

/** Newer releases of lego sleep through a rate limit, which may last for days. */
const REPORT = `[ -e job ] || { echo idle; exit; }
for _ in 1 2 3 4 5 6 7 8 9 10; do [ -s status ] || sleep 1; done
[ -s status ] || tail -n 1 log | grep -q acme:error:rateLimited || { echo running; exit; }
if [ -s certificates/issued.crt ]; then echo issued; cat certificates/issued.crt
else echo failed; echo "exit status $(cat status)"; tail -n 50 log; fi`;

/** Prints a state on its first line, and then the chain or the end of the log. */
export const REPORT_COMMAND = ["sh", "-c", REPORT];

/** Reads the script from its input. A part of a script never runs. */
export function submitCommand(scriptBytes: number): string[] {
  const submit = 'umask 077 && cat >job.$$ && [ $(wc -c <job.$$) = "$0" ] && mv job.$$ job';
  return ["sh", "-c", submit, String(scriptBytes)];
}

/**
 * On the host's network, lego reaches what the host reaches, and operators cannot enter its container.
 * It gets the account's key, so it runs on a manager if one takes tasks.
 */
export function legoService(
  { host, id, image }: Readonly<Record<"host" | "id" | "image", string>>,
  nodes: readonly Node[],
): ServiceSpec {
  const hasManager = nodes.some(
    (node) =>
      node.spec.Role === "manager" &&
      node.status.state === "ready" &&
      nodeAvailability(node) === "active" &&
      canRunRouter(node),
  );
  return {
    Name: `skep-lego-${id.slice(0, 10)}`,
    Labels: { [DNS_CHALLENGE_LABEL]: host },
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        Command: ["sh", "-c", MAIN],
        Dir: "/dev/shm",
        CapabilityDrop: ["ALL"],
        StopSignal: "SIGTERM",
        StopGracePeriod: STOP_GRACE_NS,
        Healthcheck: { Test: ["NONE"] },
      },
      Networks: [{ Target: "host" }],
      Placement: { Constraints: hasManager ? ["node.role==manager"] : [] },
    },
  };
}
