/** Guesses from names what a path is for. The plan says what follows from each guess. */
import { basename, extname } from "node:path";

/** These only make Git keep a directory. */
const PLACEHOLDERS = [".gitignore", ".gitkeep", ".keep"];

const FILE_EXTENSION =
  /^\.(cfg|cnf|conf|crt|db|env|ini|json|key|pem|php|sh|sql|sqlite3?|toml|txt|xml|ya?ml)$/i;
const FILE_NAME = /^(\.env|[A-Z][a-z]+file)$/;

/** Servers do not write to these places, nor to files of these kinds. */
const READ_ONLY_TARGET = /^\/(docker-entrypoint[^/]*|etc|run|usr\/local\/s?bin|usr\/local\/etc)\//;
const READ_ONLY_NAME = /(\.(cnf|conf|crt|html|key|pem|sh|sql|template)|^[A-Z][a-z]+file)$/;

const DATA_NAME =
  /\.(aof|csv|db|eml|ics|jsonl|lock|log|md|ndjson|pid|sqlite3?|txt|vcf)$|^acme\.json$/i;

export function isPlaceholder(path: string): boolean {
  return PLACEHOLDERS.includes(basename(path));
}

/** For a path that does not exist. `conf.d` and `example.com` are directories. */
export function looksLikeFile(source: string, target: string): boolean {
  const extension = extname(source);
  if (FILE_EXTENSION.test(extension) || FILE_NAME.test(basename(source))) return true;
  return /^\.[a-z]{2,}$/i.test(extension) && extension === extname(target) && !isDomain(source);
}

/** For a text file that is mounted without `:ro`. */
export function looksReadOnly(target: string): boolean {
  return READ_ONLY_TARGET.test(target) || READ_ONLY_NAME.test(basename(target));
}

/** Whether a file with this name is data, even if it is text. */
export function looksLikeData(path: string): boolean {
  return DATA_NAME.test(basename(path)) && !/^(readme|robots)\./i.test(basename(path));
}

function isDomain(path: string): boolean {
  return /\.(app|com|dev|io|net|org)$/i.test(path);
}
