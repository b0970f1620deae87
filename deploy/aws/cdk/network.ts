/** The network of the hosts: three availability zones, and only the ports that Skep needs. */
import { CfnCondition, Fn, Token } from "aws-cdk-lib";
import {
  CfnSecurityGroupIngress,
  type IVpc,
  Peer,
  Port,
  Protocol,
  SecurityGroup,
  type SubnetConfiguration,
  type SubnetSelection,
  SubnetType,
  Vpc,
} from "aws-cdk-lib/aws-ec2";
import type { Construct } from "constructs";

import type { Parameters } from "./parameters.js";

/** docs/networking.md lists them. */
const CONTROL_PORT = 2377;
const OVERLAY_PORT = 4789;

/** `private`: hosts have no public address, and reach others through a NAT gateway in each zone. */
export type SubnetChoice = "public" | "private";

export interface Network {
  readonly vpc: IVpc;
  readonly hostSubnets: SubnetSelection;
  /** The security group of all hosts. */
  readonly hosts: SecurityGroup;
  /** Managers have this security group in addition. */
  readonly managers: SecurityGroup;
  readonly loadBalancer: SecurityGroup;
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
  const { subnetType } = subnets === "private" ? PRIVATE : PUBLIC;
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
  const [listener, published] = [parameters.ListenerPort, parameters.PublishedPort].map((port) =>
    Port.tcp(port.valueAsNumber),
  ) as [Port, Port];
  managers.addIngressRule(hosts, Port.tcp(CONTROL_PORT), "Control");
  hosts.addIngressRule(hosts, Port.tcp(CONTROL_PORT), "Probes of hosts");
  hosts.addIngressRule(hosts, Port.udp(CONTROL_PORT), "Probes of daemons");
  hosts.addIngressRule(hosts, Port.udp(OVERLAY_PORT), "Overlay networks");
  hosts.addIngressRule(loadBalancer, published, "Published port");
  loadBalancer.addIngressRule(Peer.anyIpv4(), listener, "Clients");
  loadBalancer.addEgressRule(hosts, published, "Published port");
  allowEncryptedNetworks(scope, parameters, hosts);
  return { vpc, hostSubnets: { subnetType }, hosts, managers, loadBalancer };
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
    expression: Fn.conditionEquals(EncryptedNetworks.valueAsString, "yes"),
  });
}

/** Without an account, the CDK knows only two zones. */
export function firstZones(count: number): string[] {
  const zones = Token.asList(Fn.getAzs());
  return Array.from({ length: count }, (_, index) => Fn.select(index, zones));
}
