/** Rules of `.dockerignore`, each with a file that it ignores and one that it keeps. Real builders confirm them. */
export const IGNORE_CASES: readonly (readonly [rules: string, ignored: string, kept: string])[] = [
  [".env", ".env", "api/.env"],
  ["**/*.key", "a/b/c.key", "a/b/ckey"],
  ["**.pem", "a/my.pem", "a/my.pem2"],
  ["  /./x/../logs/  ", "logs/a/b", "logs2"],
  ["app/(admin)/*", "app/(admin)/token", "app/admin/token"],
  ["c++", "c++/a", "cc"],
  ["{one,two}*", "{one,two}", "one"],
  ["*.bak|*.old", "a/b.old", "a/b.bak"],
  ["constructor", "constructor", "Constructor"],
  ["v[^0-4]?", "v5ä", "v4ä"],
  ["\\[id\\]", "[id]", "i"],
  ["docs\n! docs/**/keep", "docs/a/other", "docs/a/keep"],
  ["#note\ntmp/**", "tmp/a/b", "#note"],
];
