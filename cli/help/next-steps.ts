/**
 * What to do after an error that has Docker's wording. Scripts search for those words, so they stay,
 * and the advice follows on a line of its own. Skep's own errors contain their advice.
 */

/** The kinds of objects that have a command `ls`. */
const KIND = "(service|node|network|secret|config|volume|image|webhook|stack)";
const LIST = "Run 'skep $1 ls' to see which exist.";

/** The first pattern that matches applies. `$1` is its first group. */
const NEXT_STEPS: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [new RegExp(`\\b${KIND} \\S+ not found$`, "m"), LIST],
  [new RegExp(`^${KIND} not found: `, "m"), LIST],
  [/^no such (?:task or )?(service): /m, LIST],
  [/^nothing found in (stack): /m, LIST],
  [/client certificate \S+ not found$/m, "Run 'skep client-cert ls' to see which exist."],
  [
    /existing object: service (\S+) already exists/,
    "Choose another name, or change that service with 'skep service update $1'.",
  ],
  [
    /existing object: (secret|config) (\S+) already exists/,
    "Choose another name, or replace its content with 'skep $1 rotate $2 FILE'.",
  ],
  [
    /existing object: network /,
    "Choose another name. 'skep network ls' shows those that are taken. If Compose has made it on this host, 'docker compose down' removes it, and keeps named volumes and directories.",
  ],
  [
    /(secret|config) '(\S+\.v\d+)' is in use by the following/,
    "If a rotation has replaced it, run 'skep deploy', because a job keeps it until then. Otherwise take it out of each service first, with 'skep service update --$1-rm $2 SERVICE'.",
  ],
  [
    /(secret|config) '(\S+)' is in use by the following/,
    "Take it out of each service first, with 'skep service update --$1-rm $2 SERVICE'.",
  ],
  [
    /service (\S+) does not have a previous spec/,
    "Run 'skep service history $1' to see its revisions.",
  ],
  [/node (\S+) is a cluster manager and is a member/, "Run 'skep node demote $1' first."],
  [/demote the last manager/, "Promote another node first, with 'skep node promote NODE'."],
  [
    /^Cannot connect to skepd at unix:\/\/\/run\/skep\/skep\.sock\./,
    "From a laptop, set up a cluster with 'skep cluster up USER@HOST', or choose one with 'skep context use NAME'.",
  ],
];

export function withNextStep(message: string): string {
  // Indented lines are details, such as the output of a task.
  const errors = message.replaceAll(/^ .*$/gm, "");
  for (const [pattern, advice] of NEXT_STEPS) {
    const found = pattern.exec(errors);
    if (found !== null) return `${message}\n${found[0].replace(pattern, advice)}`;
  }
  return message;
}
