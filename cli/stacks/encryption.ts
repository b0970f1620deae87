/** Reads what decides the encryption of a Compose project's networks, for every command that creates them. */
import type { NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { Client } from "../daemon/client.js";
import { type EncryptionPlan, hasEncryption, planEncryption } from "./core/default-encryption.js";
import { clusterNetworks } from "./stack-objects.js";

/**
 * @param declared the networks of the file
 * @param missing those of them that do not exist yet
 */
export async function encryptionOf(
  client: Client,
  declared: readonly NetworkCreateRequest[],
  missing: readonly NetworkCreateRequest[],
): Promise<EncryptionPlan> {
  if (missing.length === 0 && !declared.some(hasEncryption)) return { networks: [], warnings: [] };
  const [{ Swarm }, nodes, existing] = await Promise.all([
    client.request("GET /info"),
    client.request("GET /nodes"),
    client.request("GET /networks", clusterNetworks()),
  ]);
  const clusterLabels = Swarm?.Cluster?.Spec.Labels;
  return planEncryption({ declared, missing, existing, nodes, clusterLabels });
}
