/** The network of the hosts: two or three availability zones, and only the ports that Skep needs. */
import { CfnCondition, type CfnParameter, Fn, Token } from "aws-cdk-lib";
import {
  CfnSecurityGroupEgress,
  CfnSecurityGroupIngress,
  type IVpc,
  Peer,
  Port,
  Protocol,
  SecurityGroup,
  type SubnetConfiguration,
  SubnetType,
  Vpc,
} from "aws-cdk-lib/aws-ec2";
import type { Construct, IDependable } from "constructs";

import { HTTP_PORT, HTTPS_PORT } from "../../../shared/model/router.js";
import type { Parameters } from "./parameters.js";

/** These ports are listed in docs/reference/network-details.md. */
const CONTROL_PORT = 2377;
const OVERLAY_PORT = 4789;

/** The name of a condition. */
const HAS_TWO_ZONES = "HasTwoZones";

/** `private`: hosts have no public address, and reach others through a NAT gateway in each zone. */
export type SubnetChoice = "public" | "private";

/** One subnet for each zone in use. */
export interface Subnets {
  readonly ids: string[];
  /** The address ranges of all zones, including a zone that is not in use. */
  readonly ranges: readonly string[];
  /** The subnets' routes to the internet, which in turn depend on the attachment of the gateway. */
  readonly routes: IDependable;
}

export interface Network {
  readonly vpc: IVpc;
  readonly hostSubnets: Subnets;
  readonly publicSubnets: Subnets;
  /** The security group of all hosts. */
  readonly hosts: SecurityGroup;
  /** Managers have this security group in addition. */
  readonly managers: SecurityGroup;
  readonly loadBalancer: SecurityGroup;
  /** Whether the load balancer leads to the routers, and not to the published port. */
  readonly hasRoutes: CfnCondition;
}

const PUBLIC: SubnetConfiguration = { name: "Public", subnetType: SubnetType.PUBLIC };
const PRIVATE: SubnetConfiguration = {
  name: "Private",
  subnetType: SubnetType.PRIVATE_WITH_EGRESS,
};

export function createNetwork(
  scope: Construct,
  parameters: Parameters,
  subnets: SubnetChoice,
): Network {
  const vpc = new Vpc(scope, "Vpc", {
    maxAzs: 3,
    natGateways: subnets === "private" ? 3 : 0,
    subnetConfiguration: subnets === "private" ? [PUBLIC, PRIVATE] : [PUBLIC],
  });
  const subnetsOf = subnetsInUse(scope, parameters, vpc);
  const hosts = new SecurityGroup(scope, "Hosts", { vpc, description: "Hosts of the cluster" });
  const managers = new SecurityGroup(scope, "ManagerHosts", {
    vpc,
    description: "Managers of the cluster",
    allowAllOutbound: false,
  });
  const loadBalancer = new SecurityGroup(scope, "Clients", {
    vpc,
    description: "Load balancer of the cluster",
    allowAllOutbound: false,
  });
  const hasRoutes = new CfnCondition(scope, "HasRoutes", {
    expression: Fn.conditionEquals(parameters.Routes.valueAsString, "yes"),
  });
  const [listener, published] = [parameters.ListenerPort, parameters.PublishedPort].map((port) =>
    Port.tcp(httpPortOr(port, hasRoutes)),
  ) as [Port, Port];
  managers.addIngressRule(hosts, Port.tcp(CONTROL_PORT), "Control");
  // The rounds and the leases of standbys need this rule too.
  hosts.addIngressRule(hosts, Port.tcp(CONTROL_PORT), "Probes of hosts");
  hosts.addIngressRule(hosts, Port.udp(CONTROL_PORT), "Probes of daemons");
  hosts.addIngressRule(hosts, Port.udp(OVERLAY_PORT), "Overlay networks");
  hosts.addIngressRule(loadBalancer, published, "Published port");
  loadBalancer.addIngressRule(Peer.anyIpv4(), listener, "Clients");
  loadBalancer.addEgressRule(hosts, published, "Published port");
  allowEncryptedNetworks(scope, parameters, hosts);
  allowHttps(scope, { hasRoutes, hosts, loadBalancer });
  const hostSubnets = subnetsOf(subnets === "private" ? PRIVATE : PUBLIC);
  return {
    vpc,
    hostSubnets,
    publicSubnets: subnetsOf(PUBLIC),
    hosts,
    managers,
    loadBalancer,
    hasRoutes,
  };
}

/**
 * Returns port 80 if the stack has routes, and otherwise the parameter's port. With routes, the
 * existing listener and its rules are reused for port 80. New ones could not be created, because an
 * update deletes the former ones last, and those have port 80 by default.
 */
export function httpPortOr(port: CfnParameter, hasRoutes: CfnCondition): number {
  return Token.asNumber(Fn.conditionIf(hasRoutes.logicalId, HTTP_PORT, port.valueAsNumber));
}

function allowHttps(
  scope: Construct,
  { hasRoutes, hosts, loadBalancer }: Pick<Network, "hasRoutes" | "hosts" | "loadBalancer">,
): void {
  const https = { ipProtocol: Protocol.TCP, fromPort: HTTPS_PORT, toPort: HTTPS_PORT };
  const hostsGroupId = hosts.securityGroupId;
  const balancerGroupId = loadBalancer.securityGroupId;
  const rules = [
    new CfnSecurityGroupIngress(scope, "HttpsFromClients", {
      ...https,
      groupId: balancerGroupId,
      cidrIp: "0.0.0.0/0",
    }),
    new CfnSecurityGroupEgress(scope, "HttpsToHosts", {
      ...https,
      groupId: balancerGroupId,
      destinationSecurityGroupId: hostsGroupId,
    }),
    new CfnSecurityGroupIngress(scope, "HttpsFromBalancer", {
      ...https,
      groupId: hostsGroupId,
      sourceSecurityGroupId: balancerGroupId,
    }),
  ];
  for (const rule of rules) rule.cfnOptions.condition = hasRoutes;
}

/** A condition cannot count the zones of a region, so the user states their number. */
function subnetsInUse(
  scope: Construct,
  { Zones }: Parameters,
  vpc: IVpc,
): (configuration: SubnetConfiguration) => Subnets {
  new CfnCondition(scope, HAS_TWO_ZONES, {
    expression: Fn.conditionEquals(Zones.valueAsString, "2"),
  });
  return ({ subnetType }) => {
    const { internetConnectivityEstablished, subnetIds, subnets } = vpc.selectSubnets({
      subnetType,
    });
    const ids = Fn.conditionIf(HAS_TWO_ZONES, subnetIds.slice(0, 2), subnetIds);
    return {
      ids: Token.asList(ids),
      ranges: subnets.map(({ ipv4CidrBlock }) => ipv4CidrBlock),
      routes: internetConnectivityEstablished,
    };
  };
}

function allowEncryptedNetworks(
  scope: Construct,
  { EncryptedNetworks }: Parameters,
  hosts: SecurityGroup,
): void {
  const rule = new CfnSecurityGroupIngress(scope, "EncryptedOverlay", {
    groupId: hosts.securityGroupId,
    sourceSecurityGroupId: hosts.securityGroupId,
    ipProtocol: Protocol.ESP,
    description: "Encrypted networks",
  });
  rule.cfnOptions.condition = new CfnCondition(scope, "AllowsEncryptedNetworks", {
    expression: Fn.conditionOr(
      ...["yes", "true"].map((word) => Fn.conditionEquals(EncryptedNetworks.valueAsString, word)),
    ),
  });
}

/**
 * If the region has no third zone, the third subnet is put into the first zone, and stays unused.
 */
export function threeZones(): string[] {
  const zones = Token.asList(Fn.getAzs());
  const first = Fn.select(0, zones);
  const second = Fn.select(1, zones);
  const three = Fn.conditionIf(HAS_TWO_ZONES, [first, second, first], zones);
  return [first, second, Fn.select(2, Token.asList(three))];
}
