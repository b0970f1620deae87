/**
 * For `docker top`, the engine runs `ps` as root on the host, with the client's options. Some show the
 * environment (`e`, `-o environ`), and with a renamed column also that of processes outside the container.
 * `ps` reads options in BSD's syntax if they are invalid in that of UNIX, which turns the `e` of `-ex` into
 * the environment. So only whole known forms are harmless.
 */

const COLUMN =
  "(?:%cpu|%mem|args|cmd|comm|command|etime|etimes|gid|group|lstart|ni|nlwp|pcpu|pgid|pid|pmem|ppid|rss|start|stat|state|stime|time|tty|uid|user|vsz)";
const HARMLESS = new RegExp(
  `^(?:|-[Ae](?:f|F|Lf)?|-?[afuwx]+|(?:-[Ae]?|ax)o ${COLUMN}(?:,${COLUMN})*)$`,
);

/**
 * Any parameter other than `ps_args` counts as an unknown option, because engines differ in how they split a query.
 * @param path without version
 */
export function isTopWithUnknownOptions(path: string): boolean {
  const [, query = ""] = /^\/containers\/[^/?]+\/top\?(.*)/s.exec(path) ?? [];
  const options = query
    .replace(/^ps_args=/, "")
    .replace(/\+|%20/g, " ")
    .replace(/%2C/gi, ",")
    .replaceAll("%25", "%");
  return !HARMLESS.test(options);
}
