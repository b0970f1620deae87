/** What a user of the template chooses. */
import { CfnCondition, CfnParameter, type CfnParameterProps, Fn } from "aws-cdk-lib";
import type { Construct } from "constructs";

const PORT = { type: "Number", minValue: 1, maxValue: 65_535 } as const;

const DEFINITIONS = {
  PackageBucket: { description: "Bucket with the Debian package of Skep", allowedPattern: ".+" },
  PackageKey: { description: "Name of the package in it", allowedPattern: ".+" },
  PackageSha256: { description: "SHA-256 of the package", allowedPattern: "[0-9a-f]{64}" },
  Image: {
    description: "AMI of the hosts: an id, or resolve:ssm: and a parameter with one",
    default: "resolve:ssm:/aws/service/debian/release/13/latest/amd64",
    allowedPattern: "(ami-[0-9a-f]+|resolve:ssm:.+)",
  },
  RootDevice: { description: "Root device of that image", default: "/dev/xvda" },
  VolumeSize: { description: "Disk of a host, in GiB", type: "Number", default: 30, minValue: 10 },
  ManagerType: { description: "Instance type of the three managers", default: "t3.small" },
  WorkerType: { description: "Instance type of the workers", default: "t3.small" },
  Workers: { description: "Number of workers", type: "Number", default: 3, minValue: 1 },
  MaxWorkers: {
    description: "Limit for scaling; if it is above Workers, updates start new hosts first",
    type: "Number",
    default: 6,
    minValue: 2,
  },
  Zones: {
    description: "Number of availability zones; 2 in a region that has no more, such as us-west-1",
    allowedValues: ["2", "3"],
    default: "3",
  },
  Routes: {
    description:
      "Whether the load balancer passes 80 and 443 to the routers, instead of to PublishedPort",
    allowedValues: ["yes", "no"],
    default: "no",
  },
  ListenerPort: { description: "Port of the load balancer", default: 80, ...PORT },
  PublishedPort: { description: "Port that your service publishes", default: 8080, ...PORT },
  Certificate: { description: "ARN of an ACM certificate, for TLS; empty: plain TCP", default: "" },
  EncryptedNetworks: {
    description: "Whether hosts may exchange IPsec packets, for networks with --opt encrypted",
    // Stacks of release 0.2.0 have stored the last two.
    allowedValues: ["yes", "no", "true", "false"],
    default: "no",
  },
  RestoreBucket: {
    description: "Bucket with a backup of an earlier stack of this name, from which to start",
    default: "",
  },
  Generation: {
    description: "Raise it to replace all hosts, for example by ones with a newer image",
    type: "Number",
    default: 1,
  },
} satisfies Readonly<Record<string, CfnParameterProps>>;

export type ParameterName = keyof typeof DEFINITIONS;
export type Parameters = Readonly<Record<ParameterName, CfnParameter>>;

export function defineParameters(scope: Construct): Parameters {
  const defined = Object.entries(DEFINITIONS).map(([name, definition]) => {
    return [name, new CfnParameter(scope, name, definition)] as const;
  });
  return Object.fromEntries(defined) as unknown as Parameters;
}

/** Whether the parameter is not empty. */
export function isGiven(scope: Construct, { node, valueAsString }: CfnParameter): CfnCondition {
  const expression = Fn.conditionNot(Fn.conditionEquals(valueAsString, ""));
  return new CfnCondition(scope, `${node.id}Given`, { expression });
}
