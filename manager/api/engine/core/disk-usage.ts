/** The answer to `GET /system/df` in the form of API 1.52, from that of an earlier engine. */

interface Image {
  readonly Containers: number;
  readonly Size: number;
  /** -1: not computed. */
  readonly SharedSize: number;
}

export interface EarlierDiskUsage {
  readonly LayersSize?: number;
  readonly Images?: readonly Image[] | null;
  readonly Containers?: readonly { readonly State: string; readonly SizeRw?: number }[] | null;
  readonly Volumes?:
    | readonly {
        readonly UsageData?: { readonly RefCount: number; readonly Size: number } | null;
      }[]
    | null;
  readonly BuildCache?:
    | readonly { readonly InUse: boolean; readonly Shared: boolean; readonly Size: number }[]
    | null;
}

type Measured = readonly [isActive: boolean, bytes: number];

const ACTIVE_STATES = ["running", "paused", "restarting"];

/** @param detail `items`: with the objects themselves, as for `docker system df --verbose` */
export function currentDiskUsage(earlier: EarlierDiskUsage, detail: "items" | "totals"): object {
  const usage = <Item>(
    items: readonly Item[],
    measure: (item: Item) => Measured,
    total?: number,
  ): object => {
    const measured = items.map(measure);
    const active = measured.filter(([isActive]) => isActive);
    const TotalSize = total ?? bytesOf(measured);
    return {
      TotalCount: items.length,
      ActiveCount: active.length,
      TotalSize,
      Reclaimable: TotalSize - bytesOf(active),
      ...(detail === "items" && { Items: items }),
    };
  };
  const { BuildCache, Containers, Images, LayersSize = 0, Volumes } = earlier;
  return {
    ImageUsage: usage(
      Images ?? [],
      (image) => [image.Containers > 0, image.Size - Math.max(0, image.SharedSize)],
      LayersSize,
    ),
    ContainerUsage: usage(Containers ?? [], ({ SizeRw = 0, State }) => [
      ACTIVE_STATES.includes(State),
      SizeRw,
    ]),
    VolumeUsage: usage(Volumes ?? [], ({ UsageData: data }) => [
      (data?.RefCount ?? 0) > 0,
      data?.Size ?? 0,
    ]),
    BuildCacheUsage: usage(BuildCache ?? [], ({ InUse, Shared, Size }) => [
      InUse,
      Shared ? 0 : Size,
    ]),
  };
}

/** A size of -1 is unknown. */
function bytesOf(measured: readonly Measured[]): number {
  return measured.reduce((sum, [, bytes]) => sum + Math.max(0, bytes), 0);
}
