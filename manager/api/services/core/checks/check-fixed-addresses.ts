/** Checks the fixed addresses of a service against its networks and the other users of these. */
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { invalidServiceLabel } from "../../../../../shared/errors/invalid-field.js";
import {
  FIXED_ADDRESS_FORMAT,
  FIXED_ADDRESS_LABEL,
  fixedAddresses,
  fixedAddressesOn,
} from "../../../../../shared/model/fixed-address.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import {
  allVips,
  type Network,
  type NetworkAddresses,
  networkName,
  overlayTargets,
} from "../../../../../shared/model/network.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import { AddressPool } from "../../../../allocation/core/address-pool.js";
import { checkReadableByManagers } from "../../../../store/core/manager-formats.js";
import { taskName } from "../../../../store/core/task-name.js";
import type { StoreView } from "../../../../store/core/view.js";

interface Spec {
  readonly frame: ServiceFrame;
  readonly template: TaskSpec;
}

/**
 * @param spec refers to its networks by id
 * @throws InvalidFieldError; FailedPreconditionError if a manager is too old
 */
export function checkFixedAddresses(view: StoreView, id: ServiceId, spec: Spec): void {
  const addresses = fixedAddresses(spec.frame);
  if (addresses.length > 0) checkReadableByManagers(view, FIXED_ADDRESS_FORMAT);
  for (const { address, network: name } of addresses) {
    const network = networksOf(view, spec.template).find((own) => networkName(own.spec) === name);
    const problem =
      network === undefined
        ? `needs the service to be on the overlay network ${name}`
        : addressProblem(view, id, spec, { address, network });
    if (problem !== undefined)
      throw invalidServiceLabel(FIXED_ADDRESS_LABEL, `the fixed address ${address} ${problem}`);
  }
}

interface Claim {
  readonly address: string;
  readonly network: Network;
}

function addressProblem(
  view: StoreView,
  id: ServiceId,
  { frame }: Spec,
  { address, network }: Claim,
): string | undefined {
  if (frame.EndpointSpec?.Mode === "dnsrr")
    return "is a virtual IP, which the endpoint mode dnsrr does not have";
  const name = networkName(network.spec);
  const { subnets } = network;
  if (subnets.some(({ gateway }) => gateway === address))
    return `is the gateway of network ${name}`;
  if (subnets.every((subnet) => new AddressPool(subnet).allocateSpecific(address) === "outside"))
    return `is not an address for a host in network ${name}, which has ${subnets.map(({ cidr }) => cidr).join(" and ")}`;
  const other = view
    .services()
    .find(
      (service) => service.id !== id && fixedAddressesOn(service.frame, network).includes(address),
    );
  return other && `in network ${name} belongs to service ${serviceName(other.frame)}`;
}

/** An address that was allocated automatically is not taken away, because that would break its connections. */
export function fixedAddressWarnings(
  view: StoreView,
  service: Service,
  template: TaskSpec,
): string[] {
  const warnings: string[] = [];
  const claims = networksOf(view, template).flatMap((network) =>
    fixedAddressesOn(service.frame, network).map((address) => ({ address, network })),
  );
  for (const { address, network } of claims) {
    const holder = holderOf(view, service, { address, network });
    if (holder !== undefined)
      warnings.push(
        `its fixed address ${address} is in use by ${holder}, and leads to the service only once it is free. Choose another address, or remove the stack and deploy it again, which keeps its volumes.`,
      );
  }
  return warnings;
}

function holderOf(
  view: StoreView,
  { id }: Service,
  { address, network }: Claim,
): string | undefined {
  const isIn = (all: readonly NetworkAddresses[] = []): boolean =>
    all.some(({ addresses, networkId }) => networkId === network.id && addresses.includes(address));
  const service = view.services().find((other) => other.id !== id && isIn(allVips(other.endpoint)));
  // A service gives up an address that was fixed until its last change.
  if (
    service !== undefined &&
    !fixedAddressesOn(service.previous?.frame, network).includes(address)
  )
    return `service ${serviceName(service.frame)}`;
  const node = view.nodes().find(({ gateways }) => isIn(gateways));
  if (node !== undefined) return `host ${nodeHostname(node)}`;
  const task = view
    .unorderedTasks()
    .find(({ addresses, status }) => !isTerminal(status.state) && isIn(addresses));
  if (task !== undefined) return `task ${taskName(view, task)}`;
  return view.attachments().some(({ addresses }) => isIn(addresses)) ? "a container" : undefined;
}

function networksOf(view: StoreView, template: TaskSpec): Network[] {
  return overlayTargets(template)
    .map((id) => view.network(id))
    .filter((network) => network !== undefined);
}
