// The `ipv4_address` of a Compose file is a virtual IP of its service.
import { afterEach, beforeEach, expect, test } from "vitest";

import { endpointsOfService } from "../../manager/networks/state/core/service-endpoints.js";
import { ReleasedProject } from "../setup/released-project.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const attached = (address?: string): string =>
  `networks: { default: { ${address === undefined ? "" : `ipv4_address: ${address}`} } }`;

/** `dns` is deployed last, when others would have taken the first addresses. */
const file = (dns?: string, web?: string): string => `
services:
  web: { image: web, dns: 10.77.0.2, extra_hosts: [resolver=10.77.0.2], ${attached(web)} }
  dns: { image: dns, depends_on: [web], ${attached(dns)} }
networks:
  default: { ipam: { config: [{ subnet: 10.77.0.0/24, gateway: 10.77.0.1 }] } }`;

/** What the hosts learn of the service. */
function published(name: string) {
  const { id } = shop.state.serviceByName(`myshop_${name}`)!;
  const [network] = endpointsOfService(shop.state, id).networks.values();
  return network!.services![0]!;
}

test("an address is reserved for its service, leads to its task, and can pass to another", async () => {
  const { stderr } = await shop.deployed(file("10.77.0.2"));
  expect(stderr).not.toMatch(/ignore|in use/);
  expect(published("dns")).toMatchObject({ vips: ["10.77.0.2"], backends: [expect.anything()] });
  const { TaskTemplate } = (await shop.service("web")).Spec;
  expect(TaskTemplate?.ContainerSpec?.Hosts).toEqual(["10.77.0.2 resolver"]);

  await shop.deployed(file("10.77.0.200"));
  await shop.deployed(file("10.77.0.200", "10.77.0.2"));
  expect(published("dns").vips).toEqual(["10.77.0.200"]);
  expect(published("web").vips).toContain("10.77.0.2");
});

test("a deployed service keeps its tasks and its former address, and waits for one in use", async () => {
  await shop.deployed(file());
  const tasks = await shop.taskIds("dns");
  const { vips } = published("dns");
  const [address = ""] = published("web").backends;
  const { stderr } = await shop.deployed(file(address));
  expect(stderr).toContain(`its fixed address ${address} is in use by task myshop_web.1`);
  expect(published("dns").vips).toEqual(vips);

  await shop.output("restart -p myshop web");
  await shop.swarm.clock.advance(6_000);
  expect(published("dns").vips).toEqual([address, ...vips]);
  expect(await shop.taskIds("dns")).toEqual(tasks);
});

test("an IPv6 address works too, and one that the cluster cannot give is ignored", async () => {
  const { stderr } = await shop.deployed(`
services:
  dns: { image: dns, networks: { default: { ipv4_address: 10.77.0.2, ipv6_address: "fd77::0:2a" } } }
  web: { image: web, networks: { default: { ipv6_address: "fd77::cafe:2a" } } }
networks:
  default: { enable_ipv6: true, ipam: { config: [{ subnet: 10.77.0.0/24 }, { subnet: "fd77::/64" }] } }`);
  expect(published("dns").vips).toEqual(["10.77.0.2", "fd77::2a"]);
  expect(stderr).toContain("services.web.networks.default.ipv6_address is ignored");
});

test("an address that cannot work is refused", async () => {
  const refusal = async (compose: string) => (await shop.deploy(compose)).stderr;
  expect(await refusal(file("10.78.0.2"))).toContain(
    "services.dns.networks.default.ipv4_address: 10.78.0.2 is not in the subnet of network default (10.77.0.0/24)",
  );
  expect(await refusal(file("10.77.0.9", "10.77.0.9"))).toContain("is also the address of dns");
  expect(await refusal(file("ten"))).toContain("ten is not an IPv4 address");
  expect(await refusal(file("10.77.0.1"))).toContain("is the gateway of network myshop_default");
  expect(await refusal(file("10.77.0.255"))).toContain("is not an address for a host");
  expect(shop.state.services()).toEqual([]);

  await shop.deployed(file("10.77.0.2"));
  const label = "--label skep.vip.fixed=myshop_default=10.77.0.2";
  const create = `service create -d --no-resolve-image --network myshop_default ${label} web`;
  expect((await shop.swarm.skep(create)).stderr).toContain("belongs to service myshop_dns");
});
