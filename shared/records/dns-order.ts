/** An order that lego places. The record's key is the host name, and its private part the key to certify. */
import { Type } from "@sinclair/typebox";

import { Text } from "../docker-api/schema.js";

export const DnsOrder = Type.Object({
  /** The service with lego, which is created and removed together with the record. */
  serviceId: Text,
  directory: Text,
  /** The `uid` of the account's record. */
  account: Text,
  /** A hash of the other settings that the order began with. */
  settings: Text,
  csrPem: Text,
});
