/** `skep image`: the images that the cluster keeps itself, so that it needs no registry. */
import type { ClusterImage } from "../../shared/docker-api/stored-images.js";
import { STORE_HOST, storeNameOf } from "../../shared/model/stored-image.js";
import { AT_LEAST_ONE_ARGUMENT, type Command, defineCommand, NO_ARGUMENTS } from "../command.js";
import { printLine } from "../context.js";
import { namesOf } from "../flags/completion-sources.js";
import { text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { missingImagesAdvice } from "../images/missing-images.js";
import { forEachReference } from "../operations/for-each.js";
import { ellipsis, humanDuration, humanSize } from "../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import { createDisplay, NO_DISPLAY } from "../output/progress/display.js";
import type { ListView } from "../output/table.js";

/** Keeps a row on one line of most terminals. */
const SERVICES_WIDTH = 30;

interface ImageRow extends ClusterImage {
  readonly name: string;
  readonly ageMs: number;
}

const VIEW: ListView<ImageRow> = {
  fields: {
    Name: { header: "NAME", of: ({ name }) => name },
    Digest: { header: "DIGEST", of: ({ ID }) => ID },
    CreatedAt: { header: "PUSHED AT", of: ({ CreatedAt }) => CreatedAt },
    Size: { header: "SIZE", of: ({ Size }) => humanSize(Size) },
    Platforms: { header: "PLATFORMS", of: ({ Platforms }) => Platforms.join(", ") },
    Copies: { header: "COPIES", of: ({ Holders, Managers }) => `${Holders.length}/${Managers}` },
    Holders: { header: "KEPT BY", of: ({ Holders }) => Holders.join(", ") },
    Services: { header: "USED BY", of: ({ Services }) => Services.join(", ") },
  },
  columns: [
    "Name",
    { header: "DIGEST", of: ({ ID }) => ID.slice("sha256:".length).slice(0, 12) },
    { header: "PUSHED", of: ({ ageMs }) => `${humanDuration(ageMs)} ago` },
    "Size",
    "Copies",
    { header: "USED BY", of: ({ Services }) => ellipsis(Services.join(", "), SERVICES_WIDTH) },
  ],
};

const pushCommand = defineCommand({
  name: "push",
  summary: "Send an image of your Docker to the cluster",
  synopsis: "[OPTIONS] IMAGE [NAME[:TAG]]",
  arguments: { min: 1, max: 2 },
  flags: {
    from: text("Take the image from the engine of this node", { completion: namesOf("node") }),
    quiet: toggle("Print only the name with the digest", { short: "q" }),
  },
  async run(context, { flags, args: [image = "", given = image] }) {
    const { pushImage, requireImageStore } = await import("../images/push-image.js");
    await requireImageStore(context.client);
    const name = storeNameOf(given);
    const display = flags.quiet === true ? NO_DISPLAY : createDisplay(context.stdout);
    const digest = await pushImage(context, { image, name, node: flags.from, display });
    printLine(context.stdout, `${STORE_HOST}/${name}@${digest}`);
  },
});

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the images of the cluster",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, clock, stderr, stdout }, { flags }) {
    const images = await client.request("GET /skep/v1/images");
    const rows = images.flatMap((image) => {
      const ageMs = clock.wallMs() - Date.parse(image.CreatedAt);
      const names = image.Names.length === 0 ? ["<none>"] : image.Names;
      return names.map((name) => ({ ...image, name, ageMs }));
    });
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
    const missing = images.filter(({ Holders }) => Holders.length === 0);
    const advice = missingImagesAdvice(missing.map(({ ID, Names }) => Names[0] ?? ID));
    if (advice !== undefined) printLine(stderr, advice);
  },
});

const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove images from the cluster, by name or by digest",
  synopsis: "IMAGE [IMAGE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  flags: {},
  async run({ client, stdout }, { args }) {
    await forEachReference(args, async (image) => {
      await client.request("DELETE /skep/v1/images", { query: { image } });
      printLine(stdout, image);
    });
  },
});

export const IMAGE_COMMANDS: readonly Command[] = [listCommand, pushCommand, removeCommand];
