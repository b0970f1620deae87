/** The operator replaces the password of the database, which restarts its members and the servers. */
import { randomUUID } from "node:crypto";

import { SHOP } from "../site/stacks.js";
import { outputOf } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export const rotatePassword: StepKind = () => ({
  title: "rotate the password of the database",
  usualS: 60,
  async run(site) {
    const password = randomUUID();
    const read = ["exec", `${SHOP.server}.1`, "cat", "/run/secrets/db_password"];
    await withOutage(site, { takesHosts: true }, () =>
      attempt(site, {
        words: ["secret", "rotate", "shop_db_password", "-"],
        input: password,
        async contradiction() {
          const found = await outputOf(site, read);
          return found === password ? undefined : "a server does not have that password";
        },
      }),
    );
  },
});
