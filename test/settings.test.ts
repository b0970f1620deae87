/** What must hold for every row of the table of settings, and for every label that the sources name. */
import { execFileSync } from "node:child_process";

import { expect, test } from "vitest";

import { updateCommand } from "../cli/commands/router/update.js";
import { CREATE_FLAGS } from "../cli/commands/service/create-flags.js";
import { updateCommand as swarmUpdateCommand } from "../cli/commands/swarm/update.js";
import type { Shape } from "../cli/stacks/core/shape.js";
import { composeFile } from "../cli/stacks/schema/compose-file.js";
import { MARKS } from "../shared/model/settings/marks.js";
import {
  COMPOSE_SECTIONS,
  type LabelPlace,
  taughtLabel,
  valueProblem,
} from "../shared/model/settings/setting.js";
import { labelWarnings } from "../shared/settings/core/check-labels.js";
import { settingOf } from "../shared/settings/core/find-setting.js";
import { SETTINGS } from "../shared/settings/core/settings.js";

test.each(SETTINGS)("$label is known in its place, and only there", (setting) => {
  const labels = { [setting.label]: "" };
  expect(settingOf(setting.label)).toBe(setting);
  expect(valueProblem(setting, setting.default)).toBeUndefined();
  expect(labelWarnings(setting.heading.place, labels)).toEqual([]);
  expect(labelWarnings("secret", labels).join()).toContain(`write ${taughtLabel(setting)} as`);
});

test.each(SETTINGS.filter(({ flag }) => flag))("a command takes $flag", ({ flag, heading }) => {
  const clusterFlags = { ...updateCommand.flags, ...swarmUpdateCommand.flags };
  const flags = heading.place === "cluster" ? clusterFlags : CREATE_FLAGS;
  expect(Object.keys(flags).map((name) => name.replace(/-add$/, ""))).toContain(flag);
});

test.each(SETTINGS.filter(({ key }) => key))("skep deploy applies the key of $label", (setting) => {
  const {
    hasOwnNotation,
    heading: { compose },
    key,
  } = setting;
  const path = [
    COMPOSE_SECTIONS[compose?.section ?? "service"],
    compose?.key,
    !(compose && hasOwnNotation) && key,
  ];
  let shape: Shape<unknown> | undefined = composeFile;
  for (const part of path.filter(Boolean).join(".").replace(".NAME", "").split("."))
    shape = shape?.keys?.[part];
  expect(shape).toBeDefined();
  expect(shape?.ignoredIn === "stack" ? undefined : shape?.ignored).toBeUndefined();
});

test("a label that the sources name outside the table is in the list of marks", () => {
  const folders = ["cli", "deploy/aws/host", "manager", "node", "shared", "worker"];
  const search = ["-rhoE", "--include=*.ts", "--exclude=*.test.ts", '_(LABEL|MARK) = "skep[^"]+'];
  const found = execFileSync("grep", [...search, ...folders], { encoding: "utf8" }).match(
    /skep.+/g,
  );
  const known = new Set(Object.values(MARKS).flat());
  expect(found?.filter((label) => !known.has(label))).toEqual([]);
});

test.each<[LabelPlace, string, string]>([
  ["service", "skep.routes", "write skep.route."],
  ["service", "Skep.Route", "write skep.route."],
  ["service", "skep_publish_address", "write skep.publish.address."],
  ["service", "skpe.schedule", "write skep.schedule."],
  ["service", "x-schedule", "write skep.schedule."],
  ["service", "skep.volume.stay", "write skep.volumes.stay."],
  ["service", "skep.backups.my.long-volume-name.keep", "write skep.backup.VOLUME.keep."],
  ["service", "skep.publish.ip", "use one of skep.publish.address, skep.publish.local."],
  ["service", "skep.option.privileged", "--container-label"],
  ["service", "skep.router.image", "skep router update"],
  ["service", "skep.\u001b[2J", "skep.?[2J is ignored: this release of Skep has no such setting."],
  ["container", "swarm.cronjob.enable", "deploy.labels"],
  ["volume", "skep.backup.data.schedule", "volumes.NAME.x-backup"],
])("on a %s, %j gets the advice: %s", (place, label, advice) => {
  expect(labelWarnings(place, { [label]: "" })).toEqual([expect.stringContaining(advice)]);
});

test.each(["skeptic.route", "shop.route", "x-team", "skep-owner", "constructor", "skep.commit"])(
  "%s gets no warning",
  (label) => {
    expect(labelWarnings("container", { [label]: "" })).toEqual([]);
  },
);
