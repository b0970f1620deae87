import { expect, test } from "vitest";

import { seededRandom } from "../../../../shared/ports/random.js";
import { acceptArchive } from "./archive-settings.js";

const KEYS = ["AWS_ACCESS_KEY_ID=an id of a key", "AWS_SECRET_ACCESS_KEY=a secret key"];
const S3 = { Repository: "s3:https://s3.test/bucket/", Password: "correct horse", Env: KEYS };
const accept = (changes: object) =>
  acceptArchive({ ...S3, ...changes }, "shop_db", seededRandom("archive"));

test("each volume has its own directory, and errors hide the credentials", () => {
  const { address, credentials, settings } = accept({ Env: [...KEYS, "AWS_REGION=eu-west-1"] });
  expect(address).toBe("s3:https://s3.test/bucket/shop_db");
  expect(JSON.parse(settings)).toMatchObject({ Address: address, KeepDays: 14 });
  expect(credentials).toEqual(["correct horse", "an id of a key", "a secret key"]);
});

test.each([
  [{ Repository: "s3:http://s3.test/bucket" }, "only with TLS"],
  [{ Repository: "s3:https://s3.test" }, "must be s3:URL/BUCKET"],
  [{ Repository: "/mnt/share" }, "must be s3:URL/BUCKET"],
  [{ Repository: "sftp:nas:relative" }, "must be s3:URL/BUCKET"],
  [{ Repository: "sftp:me@nas:/srv" }, "SFTP needs a private key"],
  [{ Password: undefined }, "needs a password"],
  [{ Env: [] }, "S3 needs AWS_ACCESS_KEY_ID"],
])("%j is refused", (changes, reason) => {
  expect(() => accept(changes)).toThrow(reason);
});
