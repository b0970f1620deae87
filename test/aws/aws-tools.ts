/** Programs of others that judge our work for AWS: cfn-lint, moto, and the command line of AWS. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { onTestFailed, onTestFinished } from "vitest";

import { eventually } from "../e2e/eventually.js";
import { condaObstacle, provideConda } from "../setup/conda.mjs";
import { CREDENTIALS } from "./aws-services.js";

const TOOLS = { name: "aws-tools", packages: ["cfn-lint=1", "moto=5", "awscli"] };

export const toolsObstacle = condaObstacle(TOOLS);

/** @returns the path of the Python that runs them */
export async function provideTools(): Promise<string> {
  // The scripts in `bin` name the folder in which they were installed, which has been renamed.
  return join(await provideConda(TOOLS), "bin", "python");
}

/** The whole environment of these programs. It has nothing of the user's, and leads only to loopback. */
export function offlineEnvironment(endpoint = "http://127.0.0.1:9"): NodeJS.ProcessEnv {
  return {
    PATH: "/usr/bin:/bin",
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: CREDENTIALS.AccessKeyId,
    AWS_SECRET_ACCESS_KEY: CREDENTIALS.SecretAccessKey,
    AWS_SESSION_TOKEN: CREDENTIALS.Token,
    AWS_CONFIG_FILE: "/dev/null",
    AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
    AWS_EC2_METADATA_DISABLED: "true",
    HTTP_PROXY: "http://127.0.0.1:9",
    HTTPS_PROXY: "http://127.0.0.1:9",
    NO_PROXY: "127.0.0.1",
  };
}

/** It ends with the test. @returns its endpoint */
export async function startMoto(python: string): Promise<string> {
  const args = ["-m", "moto.server", "--host", "127.0.0.1", "--port", "0"];
  const moto = spawn(python, args, {
    env: offlineEnvironment(),
    stdio: ["ignore", "ignore", "pipe"],
  });
  let log = "";
  moto.stderr.setEncoding("utf8").on("data", (text: string) => (log += text));
  const ended = once(moto, "exit");
  onTestFailed(() => console.error(`the log of moto ends with\n${log.slice(-2_000)}`));
  onTestFinished(async () => {
    moto.kill("SIGKILL");
    await ended;
  });
  return await eventually("moto listens", () =>
    Promise.resolve(/Running on (http:\/\/127\.0\.0\.1:\d+)/.exec(log)?.[1]),
  );
}
