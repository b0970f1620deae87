/** Prepares the database for this version. The previous version keeps working with the result. */
import { query } from "./database.js";

const { VERSION } = process.env;

await query(`
  create table if not exists versions (version text primary key);
  create table if not exists orders (
    id serial primary key,
    key uuid unique,
    item text not null,
    version text not null references versions
  );
`);
await query("insert into versions values ($1) on conflict do nothing", { values: [VERSION] });
console.log(`migrated to version ${VERSION}`);
