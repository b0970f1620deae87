/** The CDK app: `npx aws-cdk deploy` in this folder. Manual: docs/guides/aws.md. */
import { App } from "aws-cdk-lib";

import { SkepStack } from "./skep-stack.js";

const app = new App({ analyticsReporting: false });
const { name = "skep", subnets = "public" } = {
  name: app.node.tryGetContext("name") as string | undefined,
  subnets: app.node.tryGetContext("subnets") as string | undefined,
};
if (subnets !== "public" && subnets !== "private")
  throw new Error(`invalid context subnets=${subnets}: expected public or private`);
new SkepStack(app, name, { subnets });
