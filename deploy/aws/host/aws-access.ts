/** What the clients of the AWS SDK need on an instance: region, credentials of its role, endpoint. */
import type { InstanceCredentials, InstanceMetadata } from "./instance-metadata.js";
import type { Settings } from "./settings.js";

/** The configuration of every client. */
export interface AwsAccess {
  readonly region: string;
  readonly credentials: () => Promise<InstanceCredentials>;
  readonly endpoint?: string;
  readonly requestHandler: typeof TIMEOUTS;
}

/**
 * The SDK has no timeouts of its own, so one lost connection would stop a duty for ever. These limit
 * silence and not the whole request, because a backup may be large. The SDK makes three attempts.
 */
const TIMEOUTS = { connectionTimeout: 5_000, socketTimeout: 10_000 };

export async function awsAccess(
  { awsEndpoint }: Pick<Settings, "awsEndpoint">,
  metadata: InstanceMetadata,
): Promise<AwsAccess> {
  // The SDK also reads the settings and keys of a person's command line, which are not the host's.
  process.env["AWS_CONFIG_FILE"] = "/dev/null";
  process.env["AWS_SHARED_CREDENTIALS_FILE"] = "/dev/null";
  // The package has its own Node.js, and a warning on each call would hide errors in the log.
  process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] = "true";
  return {
    region: await metadata.region(),
    credentials: () => metadata.credentials(),
    requestHandler: TIMEOUTS,
    ...(awsEndpoint === undefined ? {} : { endpoint: awsEndpoint }),
  };
}
