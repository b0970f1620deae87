/** Acts on the items in their order, on so many at once. */
export async function inParallel<T>(
  items: readonly T[],
  atOnce: number,
  act: (item: T) => Promise<unknown>,
): Promise<void> {
  const next = items.values();
  const worker = async (): Promise<void> => {
    for (const item of next) await act(item);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

/** From 0 on. */
export function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, number) => number);
}
