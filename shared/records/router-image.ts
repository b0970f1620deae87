/**
 * The routers of this cluster may drop request headers with underscores, so their default image is the
 * one that the leader's release pins. The record has the key `default`, and no facts.
 */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text } from "../docker-api/schema.js";

export const RouterImageFacts = Type.Object({});

/** A part of an update of the routers. A `label` is the value of the setting, and empty for the default. */
export const ImageChange = Type.Object({
  setting: choice("image", "floatingImage"),
  label: Text,
  former: Type.Object({ label: Text, image: Text }),
});
export type ImageChange = Static<typeof ImageChange>;
