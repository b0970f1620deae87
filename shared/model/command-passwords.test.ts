import { expect, test } from "vitest";

import { passwordsInCommand } from "./command-passwords.js";

test.each([
  [["mysqladmin", "ping", "-uroot", "-ps3cret"], ["s3cret"]],
  [["sh", "-c", "/usr/bin/mariadb-dump -p's3 cret' shop"], ["s3 cret"]],
  [["sh", "-c", 'mysqldump -p"$MYSQL_ROOT_PASSWORD" shop'], []],
  [["mysql", "-p", "shop"], []],
  [["psql", "-p5432"], []],
])("%j has the passwords %j", (command, passwords) => {
  expect(passwordsInCommand(command)).toEqual(passwords);
});
