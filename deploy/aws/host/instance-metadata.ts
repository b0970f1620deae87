/**
 * The instance metadata service, version 2 only: the identity of this instance, and the temporary
 * credentials of its role.
 *
 * The provider of the AWS SDK would also look for credentials in files and variables, and takes the
 * address of the service from there.
 */
import { UnavailableError } from "../../../shared/errors/cluster-error.js";

const TIMEOUT_MS = 5_000;
/** The token lasts for the two or three requests of one call. */
const TOKEN_SECONDS = 60;
const CREDENTIALS = "iam/security-credentials/";

/** Credentials in the form that the AWS SDK expects; it asks again shortly before the expiration. */
export interface InstanceCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
  readonly expiration: Date;
}

export class InstanceMetadata {
  readonly #endpoint: string;

  constructor(endpoint: string) {
    this.#endpoint = endpoint.replace(/\/+$/, "");
  }

  instanceId(): Promise<string> {
    return this.#read("instance-id");
  }

  region(): Promise<string> {
    return this.#read("placement/region");
  }

  /**
   * @throws UnavailableError if the metadata service does not respond, or the instance has no role
   */
  async credentials(): Promise<InstanceCredentials> {
    const role = (await this.#read(CREDENTIALS)).split("\n")[0] ?? "";
    const reply = JSON.parse(await this.#read(CREDENTIALS + role)) as Record<string, string>;
    const { AccessKeyId, SecretAccessKey, Token, Expiration } = reply;
    if (!AccessKeyId || !SecretAccessKey || !Token || !Expiration)
      throw new UnavailableError(`${this.#endpoint} has no credentials for role ${role}`);
    return {
      accessKeyId: AccessKeyId,
      secretAccessKey: SecretAccessKey,
      sessionToken: Token,
      expiration: new Date(Expiration),
    };
  }

  async #read(path: string): Promise<string> {
    const token = await this.#request("/latest/api/token", {
      method: "PUT",
      headers: { "x-aws-ec2-metadata-token-ttl-seconds": String(TOKEN_SECONDS) },
    });
    const headers = { "x-aws-ec2-metadata-token": token };
    return await this.#request(`/latest/meta-data/${path}`, { headers });
  }

  async #request(path: string, init: RequestInit): Promise<string> {
    const url = this.#endpoint + path;
    try {
      const response = await fetch(url, { ...init, signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (response.ok) return (await response.text()).trim();
      const hasNoRole = response.status === 404 && path.endsWith(`/${CREDENTIALS}`);
      const reason = hasNoRole ? "this instance has no role" : `status ${response.status}`;
      throw new UnavailableError(`${url}: ${reason}`);
    } catch (cause) {
      if (cause instanceof UnavailableError) throw cause;
      throw new UnavailableError(`the instance metadata service does not respond at ${url}`, {
        cause,
      });
    }
  }
}
