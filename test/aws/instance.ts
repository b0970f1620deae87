/**
 * A stand-in for an EC2 instance: a private system with Docker on a switch without a way out. Its
 * cloud-init reads the user-data from a file, and AWS is `AwsServices` on its loopback.
 */
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";

import { parse, stringify } from "yaml";

import { join as joinSockets } from "../../shared/http-proxy.js";
import type { PrivateSystem } from "../e2e/private-system.js";
import { type AwsServices, CREDENTIALS, REGION } from "./aws-services.js";
import { provideCloudInit, type UserData } from "./cloud-init.js";

const AWS_ADDRESS = "127.0.0.1:8169";

/** Without the module for packages: the system has them, and no mirror. */
const CLOUD_CONFIG = {
  datasource_list: ["NoCloud"],
  network: { config: "disabled" },
  preserve_hostname: true,
  cloud_init_modules: ["write-files", "runcmd", "scripts-user"],
  system_info: { distro: "debian" },
};

/** The command line of AWS, as far as the user-data calls it: `--stack-name` is sent as `StackName`. */
const AWS_COMMAND = `#!/bin/sh
if [ "$1" = s3 ]; then exec cp "/mnt/\${5##*/}" "$6"; fi
camel() { echo "$1" | sed -E 's/(^-*|-)(.)/\\U\\2/g'; }
service=$1 form="Action=$(camel "$2")"
while shift 2 && [ $# -gt 0 ]; do form="$form&$(camel "$1")=$2"; done
exec curl --silent --fail-with-body --data "$form" --aws-sigv4 "aws:amz:${REGION}:$service" \\
  --user ${CREDENTIALS.AccessKeyId}:${CREDENTIALS.SecretAccessKey} \\
  --header "x-amz-security-token: ${CREDENTIALS.Token}" http://${AWS_ADDRESS}/
`;

/** Arguments: the instance's id, the command of cloud-init. */
const PREPARE = `set -e
seed=/var/lib/cloud/seed/nocloud-net
mkdir -p /etc/cloud $seed
cp /mnt/cloud.cfg /etc/cloud/
cp /mnt/user-data $seed/
echo "instance-id: $1" >$seed/meta-data
printf '#!/bin/sh\\nexec %s "$@"\\n' "$2" >/usr/bin/cloud-init
cp /mnt/aws /usr/bin/aws
chmod +x /usr/bin/cloud-init /usr/bin/aws
rm -rf /var/lib/apt/lists/*
systemd-run --unit aws --socket-property ListenStream=${AWS_ADDRESS} \\
  /lib/systemd/systemd-socket-proxyd /mnt/aws.sock`;

export interface InstanceOptions {
  readonly id: string;
  readonly userData: string;
  /** What `aws s3 cp` downloads as `skep.deb`. */
  readonly packagePath: string;
  readonly aws: AwsServices;
}

/**
 * Everything before `cloud-init init`.
 * @returns the instance's connection to AWS, to be closed at the end
 */
export async function prepareInstance(
  system: PrivateSystem,
  { aws, id, packagePath, userData }: InstanceOptions,
): Promise<Server> {
  const { cloudInit } = await provideCloudInit();
  copyFileSync(packagePath, join(system.share, "skep.deb"));
  writeFileSync(join(system.share, "aws"), AWS_COMMAND);
  writeFileSync(join(system.share, "cloud.cfg"), stringify(CLOUD_CONFIG));
  writeFileSync(join(system.share, "user-data"), withEndpoints(userData, id));
  await system.startDocker();
  await system.program("sh").output(["-c", PREPARE, "sh", id, cloudInit.join(" ")]);
  const { hostname, port } = new URL(aws.url);
  const relay = createServer((socket) => joinSockets(socket, connect(Number(port), hostname)));
  await once(relay.listen(join(system.share, "aws.sock")), "listening");
  return relay;
}

function withEndpoints(userData: string, id: string): string {
  const parsed = parse(userData) as UserData;
  const content = `metadata-endpoint: http://${AWS_ADDRESS}/${id}\naws-endpoint: http://${AWS_ADDRESS}\n`;
  const files = [...parsed.write_files, { path: "/etc/skep/aws.yaml", content, append: true }];
  return `#cloud-config\n${stringify({ ...parsed, write_files: files })}`;
}
