/** Recognizes the passwords in a command by the names of their flags and variables. */

/** The end of the name decides, because `--password-file` and `--keyspace` take no password. */
const SECRET_NAME =
  /^(?!--no-)[\w.-]*(?:pass|passwd|password|passphrase|pwd|secret|token|key|auth)$/i;
/** The next flag, a switch, the path of a key, or a variable that the task's shell expands. */
const NO_PASSWORD = /^(?:--[a-z-]+(?:=.*)?|true|false|\.?\/[a-z\d_./-]+|\$\{?[A-Z_]+\}?)$/;
/** These programs take their password as `-a X`. */
const REDIS_CLIENT = /(?:^|\/)(?:redis|valkey|keydb)-(?:cli|benchmark)$/;
/** These programs take their password as `-pX`. */
const MYSQL_CLIENT = /(?:^|\/)(?:mysql|mariadb)[a-z-]*$/;
/** Unlike a shell's parser, this accepts any text, because most arguments are no scripts. */
const WORD = /(?:"[^"]*"|'[^']*'|\S)+/g;

/** The values of `--password X`, `--password=X` and `PASSWORD=X`, also in the script of `sh -c`. */
export function passwordsInCommand(command: readonly string[]): string[] {
  return [command, ...command.map(wordsOf)]
    .flatMap(secretValues)
    .filter((value) => !NO_PASSWORD.test(value));
}

function wordsOf(script: string): string[] {
  const words = script.match(WORD) ?? [];
  return words.map((word) => word.replace(/;$/, "").replaceAll(/(["'])(.*?)\1/gs, "$2"));
}

function secretValues(words: readonly string[]): string[] {
  const values: string[] = [];
  const isRedisClient = words.some((word) => REDIS_CLIENT.test(word));
  const isMysqlClient = words.some((word) => MYSQL_CLIENT.test(word));
  let previous = "";
  for (const word of words) {
    const [, name = "", value = ""] = /^([^=]*)=(.*)$/s.exec(word) ?? [];
    if (SECRET_NAME.test(name)) values.push(value);
    if (previous.startsWith("-") && SECRET_NAME.test(previous)) values.push(word);
    if (previous === "-a" && isRedisClient) values.push(word);
    if (isMysqlClient && /^-p./.test(word)) values.push(word.slice("-p".length));
    previous = word;
  }
  return values;
}
