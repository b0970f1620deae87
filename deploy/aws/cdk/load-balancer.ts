/**
 * A network load balancer for the published port, or for the routers. Every host accepts connections, and
 * forwards them to a task.
 */
import { Aws, CfnCondition, CfnOutput, Fn, Token } from "aws-cdk-lib";
import {
  CfnListener,
  CfnLoadBalancer,
  CfnTargetGroup,
} from "aws-cdk-lib/aws-elasticloadbalancingv2";
import type { Construct } from "constructs";

import { HEALTH_PATH, HTTP_PORT, HTTPS_PORT } from "../../../shared/model/router.js";
import { httpPortOr, type Network } from "./network.js";
import type { Parameters } from "./parameters.js";

/**
 * This policy allows TLS 1.2 and 1.3. The default policy of CloudFormation also allows 1.0 and 1.1.
 */
const TLS_POLICY = "ELBSecurityPolicy-TLS13-1-2-Res-2021-06";

const TARGETS = {
  protocol: "TCP",
  targetType: "instance",
  // AWS allows no shorter interval and no smaller counts.
  healthCheckIntervalSeconds: 5,
  healthCheckTimeoutSeconds: 4,
  healthyThresholdCount: 2,
  unhealthyThresholdCount: 2,
};

const TARGET_ATTRIBUTES = [
  // A host that leaves is drained after this time.
  { key: "deregistration_delay.timeout_seconds", value: "30" },
  // Otherwise two connections of a client through different zones can look the same to a host.
  { key: "preserve_client_ip.enabled", value: "false" },
];

/** @returns the ARNs of the target groups in use */
export function createLoadBalancer(
  scope: Construct,
  network: Network,
  parameters: Parameters,
): string[] {
  const { hasRoutes, loadBalancer, publicSubnets, vpc } = network;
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
    ...TARGETS,
    vpcId: vpc.vpcId,
    port: PublishedPort.valueAsNumber,
    healthCheckProtocol: "TCP",
    targetGroupAttributes: TARGET_ATTRIBUTES,
  });
  const http = createRouterGroup(scope, "HttpRouters", HTTP_PORT, network);
  const https = createRouterGroup(scope, "HttpsRouters", HTTPS_PORT, network);
  // Routers have their own certificates.
  const { logicalId: hasCertificate } = new CfnCondition(scope, "CertificateGiven", {
    expression: Fn.conditionNot(
      Fn.conditionOr(Fn.conditionEquals(Certificate.valueAsString, ""), hasRoutes),
    ),
  });
  // The CDK does not convert the names within a condition.
  const certificates = [{ CertificateArn: Certificate.valueAsString }];
  const targetGroupArn = Fn.conditionIf(hasRoutes.logicalId, http, hosts.ref).toString();
  new CfnListener(scope, "Listener", {
    loadBalancerArn: balancer.ref,
    port: httpPortOr(ListenerPort, hasRoutes),
    protocol: Fn.conditionIf(hasCertificate, "TLS", "TCP").toString(),
    certificates: Fn.conditionIf(hasCertificate, certificates, Aws.NO_VALUE),
    sslPolicy: Fn.conditionIf(hasCertificate, TLS_POLICY, Aws.NO_VALUE).toString(),
    defaultActions: [{ type: "forward", targetGroupArn }],
  });
  new CfnListener(scope, "HttpsListener", {
    loadBalancerArn: balancer.ref,
    port: HTTPS_PORT,
    protocol: "TCP",
    defaultActions: [{ type: "forward", targetGroupArn: https }],
  }).cfnOptions.condition = hasRoutes;
  new CfnOutput(scope, "Address", { value: balancer.attrDnsName, description: "Load balancer" });
  return Token.asList(Fn.conditionIf(hasRoutes.logicalId, [http, https], [hosts.ref]));
}

/** @returns the ARN of the new target group */
function createRouterGroup(scope: Construct, id: string, port: number, network: Network): string {
  const group = new CfnTargetGroup(scope, id, {
    ...TARGETS,
    vpcId: network.vpc.vpcId,
    port,
    // The kernel would also accept the connections of a router that hangs.
    healthCheckProtocol: "HTTP",
    healthCheckPort: String(HTTP_PORT),
    healthCheckPath: HEALTH_PATH,
    targetGroupAttributes: [
      ...TARGET_ATTRIBUTES,
      { key: "proxy_protocol_v2.enabled", value: "true" },
      // A router is unhealthy before it stops, and finishes its requests meanwhile.
      { key: "target_health_state.unhealthy.connection_termination.enabled", value: "false" },
    ],
  });
  group.cfnOptions.condition = network.hasRoutes;
  return group.ref;
}
