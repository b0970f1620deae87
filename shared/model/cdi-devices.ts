/** Devices that a host describes with the Container Device Interface (CDI): `nvidia.com/gpu=0`. */

/** The kind of generic resource, and the class of CDI devices. */
export const GPU = "gpu";

const CDI_NAME = /^[a-z][\w.-]*\/[a-z][\w.-]*=\w[\w.:-]*$/i;

export function isCdiName(text: string): boolean {
  return CDI_NAME.test(text);
}

/**
 * One name for each GPU. Vendors list a GPU by its index, by its UUID and as part of `all`, so a
 * vendor's other names count only if it has no indexes.
 */
export function gpusAmong(devices: readonly string[]): string[] {
  const gpus = devices.filter((name) => name.includes(`/${GPU}=`) && !name.endsWith("=all"));
  const vendorOf = (name: string): string => name.slice(0, name.indexOf("/"));
  const hasIndex = (name: string): boolean => /=\d+$/.test(name);
  const indexed = new Set(gpus.filter(hasIndex).map(vendorOf));
  return gpus.filter((name) => hasIndex(name) || !indexed.has(vendorOf(name)));
}
