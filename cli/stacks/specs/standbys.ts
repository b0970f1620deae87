/** `x-standby` of a volume or of the whole file, as labels of all services that mount the volume. */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { STANDBY } from "../../../shared/model/settings/table/standby.js";
import { standbyLabel } from "../../../shared/model/standby/standby-policy.js";
import {
  type MountingService,
  standbyObstacle,
  whyNoStandbyIsNeeded,
} from "../../../shared/model/standby-obstacle.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import { located, type Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { SettingValues } from "../schema/settings.js";
import { objectName } from "./file-objects.js";
import { settingTexts } from "./settings.js";

const KEY = "x-standby";

export interface StackStandbys {
  /** The labels, by the name of the volume. */
  readonly labels: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** One for each volume that the key at the top of the file cannot protect. */
  readonly warnings: readonly string[];
}

interface MountedVolume {
  readonly key: string;
  readonly name: string;
  readonly own: SettingValues | undefined;
  readonly users: readonly MountingService[];
}

/** A volume that asks for a standby itself and cannot have one is an error. The values must have been checked. */
export function stackStandbys(
  stack: string,
  { model, root }: Project,
  specs: readonly ServiceSpec[],
  problems: Problems,
): StackStandbys {
  const services = specs.map((frame) => ({ frame, template: frame.TaskTemplate ?? {} }));
  const volumes = [...(model.volumes ?? [])].map(([key, { [KEY]: own }]): MountedVolume => {
    const name = objectName(stack, key, model.volumes);
    return { key, name, own, users: services.filter(({ frame }) => mounts(frame, name)) };
  });
  const labels = new Map<string, Record<string, string>>();
  const warnings: string[] = [];
  for (const volume of volumes) {
    const { key, name, own, users } = volume;
    const settings = { ...model[KEY], ...own };
    if (isOff(own)) labels.set(name, labelsOf(name, { enabled: "false" }));
    if (settings["enabled"] !== "true") continue;
    if (own === undefined && users.some((user) => whyNoStandbyIsNeeded(user, name))) continue;

    const reason = obstacleOf(volume) ?? obstacleInGroup(volume, volumes);
    if (reason === undefined) {
      labels.set(name, labelsOf(name, settings));
    } else if (own === undefined) {
      const message = `volume ${key} gets no standby, because ${reason}. To end this warning, give it \`${KEY}: false\`.`;
      warnings.push(located(positionOf(root, ["volumes", key]), message));
    } else {
      const message = `volumes.${key}.${KEY}: the volume cannot have a standby, because ${reason}`;
      problems.error(positionOf(root, ["volumes", key, KEY]), message);
    }
  }
  return { labels, warnings };
}

export function withStandbyLabels(spec: ServiceSpec, { labels }: StackStandbys): ServiceSpec {
  const added = [...labels]
    .filter(([name]) => mounts(spec, name))
    .flatMap(([, ofVolume]) => Object.entries(ofVolume));
  return { ...spec, Labels: { ...spec.Labels, ...Object.fromEntries(added) } };
}

function mounts({ TaskTemplate }: ServiceSpec, name: string): boolean {
  const { Mounts = [] } = TaskTemplate?.ContainerSpec ?? {};
  return Mounts.some(({ Source, Type }) => Type === "volume" && Source === name);
}

function isOff(settings: SettingValues | undefined): boolean {
  return settings?.["enabled"] === "false";
}

function labelsOf(name: string, settings: SettingValues): Record<string, string> {
  const texts = settingTexts(STANDBY, settings);
  return Object.fromEntries(texts.map(([setting, text]) => [standbyLabel(name, setting), text]));
}

function obstacleOf({ name, users }: MountedVolume): string | undefined {
  return users.map((user) => standbyObstacle(user, name)).find((reason) => reason !== undefined);
}

/** A service starts elsewhere only with all of its volumes, so they get a standby together or not at all. */
function obstacleInGroup(first: MountedVolume, all: readonly MountedVolume[]): string | undefined {
  const group = new Set([first]);
  for (const member of group) {
    const subject = `it is used together with volume ${member.key}`;
    if (isOff(member.own)) return `${subject}, which has \`${KEY}: false\``;
    const reason = obstacleOf(member);
    if (reason !== undefined) return `${subject}, which cannot have one: ${reason}`;
    const names = member.users.flatMap(({ template }) => localVolumes(template));
    for (const other of all) if (names.includes(other.name)) group.add(other);
  }
  return undefined;
}
