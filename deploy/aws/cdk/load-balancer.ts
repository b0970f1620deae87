/**
 * A network load balancer for the published port. Every host accepts connections for it, and forwards
 * them to a task.
 */
import { Aws, CfnOutput, Fn } from "aws-cdk-lib";
import {
  CfnListener,
  CfnLoadBalancer,
  CfnTargetGroup,
} from "aws-cdk-lib/aws-elasticloadbalancingv2";
import type { Construct } from "constructs";

import type { Network } from "./network.js";
import { isGiven, type Parameters } from "./parameters.js";

/** It allows TLS 1.2 and 1.3. The default policy of CloudFormation also allows 1.0 and 1.1. */
const TLS_POLICY = "ELBSecurityPolicy-TLS13-1-2-Res-2021-06";

/** @returns the ARN of the target group */
export function createLoadBalancer(
  scope: Construct,
  { loadBalancer, publicSubnets, vpc }: Network,
  parameters: Parameters,
): string {
  const { Certificate, ListenerPort, PublishedPort } = parameters;
  const balancer = new CfnLoadBalancer(scope, "LoadBalancer", {
    type: "network",
    scheme: "internet-facing",
    subnets: publicSubnets.ids,
    securityGroups: [loadBalancer.securityGroupId],
    // Otherwise a zone without a healthy host would lose its connections.
    loadBalancerAttributes: [{ key: "load_balancing.cross_zone.enabled", value: "true" }],
  });
  balancer.node.addDependency(publicSubnets.routes);
  const hosts = new CfnTargetGroup(scope, "PublishedHosts", {
    vpcId: vpc.vpcId,
    protocol: "TCP",
    port: PublishedPort.valueAsNumber,
    targetType: "instance",
    healthCheckProtocol: "TCP",
    // AWS allows no shorter interval and no smaller counts.
    healthCheckIntervalSeconds: 5,
    healthCheckTimeoutSeconds: 4,
    healthyThresholdCount: 2,
    unhealthyThresholdCount: 2,
    targetGroupAttributes: [
      // A host that leaves is drained after this time.
      { key: "deregistration_delay.timeout_seconds", value: "30" },
      // Otherwise two connections of a client through different zones can look the same to a host.
      { key: "preserve_client_ip.enabled", value: "false" },
    ],
  });
  const { logicalId: hasCertificate } = isGiven(scope, Certificate);
  // The CDK does not convert the names within a condition.
  const certificates = [{ CertificateArn: Certificate.valueAsString }];
  new CfnListener(scope, "Listener", {
    loadBalancerArn: balancer.ref,
    port: ListenerPort.valueAsNumber,
    protocol: Fn.conditionIf(hasCertificate, "TLS", "TCP").toString(),
    certificates: Fn.conditionIf(hasCertificate, certificates, Aws.NO_VALUE),
    sslPolicy: Fn.conditionIf(hasCertificate, TLS_POLICY, Aws.NO_VALUE).toString(),
    defaultActions: [{ type: "forward", targetGroupArn: hosts.ref }],
  });
  new CfnOutput(scope, "Address", { value: balancer.attrDnsName, description: "Load balancer" });
  return hosts.ref;
}
