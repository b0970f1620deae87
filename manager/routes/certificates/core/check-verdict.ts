/** Whether the answers from the addresses of a name allow an order. */

export interface Answer {
  readonly address: string;
  readonly kind: "right" | "wrong" | "dead";
  readonly detail: string;
}

export type Verdict =
  /** `isFinal`: no router that starts can end the problem. */
  | { readonly problem: string; readonly isFinal?: boolean }
  /** The name leads to the routers, except through these addresses. */
  | { readonly dead: readonly string[] };

/**
 * An authority may pick any address, so one wrong answer forbids the order. A dead address does not:
 * certificates must be renewed while a host is down, and the leader may lack IPv6.
 */
export function judgeAnswers(host: string, port: number, answers: readonly Answer[]): Verdict {
  if (answers.length === 0) return { problem: `${host} has no address in DNS`, isFinal: true };
  const wrong = answers.filter(({ kind }) => kind === "wrong");
  if (wrong.length > 0)
    return {
      problem: `${host} points to ${list(wrong)}, where the answer on port ${port} is not from a router of this cluster`,
    };
  const dead = answers.filter(({ kind }) => kind === "dead");
  if (dead.length < answers.length) return { dead: dead.map(({ address }) => address) };
  return { problem: `${host} points to ${list(dead)}, where nothing answers on port ${port}` };
}

function list(answers: readonly Answer[]): string {
  return answers.map(({ address, detail }) => `${address} (${detail})`).join(", ");
}
