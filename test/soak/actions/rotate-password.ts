/** The operator replaces the password of the database, which restarts its members and the servers. */
import { randomUUID } from "node:crypto";

import { SHOP } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt, withOutage } from "./attempt.js";

export const rotatePassword: StepKind = () => ({
  title: "rotate the password of the database",
  usualS: 60,
  async run(site) {
    const password = randomUUID();
    const read = { words: ["exec", SHOP.server, "cat", "/run/secrets/db_password"], isQuiet: true };
    await withOutage(site, { takesHost: true }, () =>
      attempt(site, {
        words: ["secret", "rotate", "shop_db_password", "-"],
        input: password,
        async contradiction() {
          const { code, stdout } = await site.operator.run(read);
          return code === 0 && stdout !== password ? "a server has another password" : undefined;
        },
      }),
    );
  },
});
