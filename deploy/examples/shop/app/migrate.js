/** Prepares the database for this version. The previous version keeps working with the result. */
import { openDatabase } from "./database.js";

const { VERSION } = process.env;

const database = openDatabase();
await database.query(`
  create table if not exists versions (version text primary key);
  create table if not exists orders (
    id serial primary key,
    item text not null,
    version text not null references versions
  );
`);
await database.query("insert into versions values ($1) on conflict do nothing", [VERSION]);
await database.end();
console.log(`migrated to version ${VERSION}`);
