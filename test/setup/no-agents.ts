/** The access to nodes of a manager to which no agent is connected. */
import { VolumeAccess } from "../../manager/features/volumes/operations/transport/volume-access.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { seededRandom } from "../../shared/ports/random.js";
import { patientClock } from "./patient-clock.js";

export const NO_AGENTS: { open: () => Promise<never> } = {
  open: () => Promise.reject(new UnavailableError("it has no connection to the leader")),
};
export const NO_VOLUMES = new VolumeAccess({
  streams: NO_AGENTS,
  bulk: { expect: () => () => undefined },
  clock: patientClock,
  random: seededRandom("no agents"),
});
export const NO_IMAGES = {
  holds: noImages,
  read: noImages,
  get nodes(): never {
    return noImages();
  },
  get registry(): never {
    return noImages();
  },
};

function noImages(): never {
  throw new UnavailableError("this fixture has no files of images");
}
