/** Encrypted parameters in AWS Systems Manager. */
import {
  GetParameterCommand,
  ParameterAlreadyExists,
  ParameterNotFound,
  PutParameterCommand,
  SSMClient,
} from "@aws-sdk/client-ssm";

import type { AwsAccess } from "./aws-access.js";

export interface Parameter {
  readonly value: string;
  /** Milliseconds since 1970, by the clock of AWS. */
  readonly changedAtMs: number;
}

export class ParameterStore {
  readonly #client: SSMClient;

  constructor(access: AwsAccess) {
    this.#client = new SSMClient(access);
  }

  async read(name: string): Promise<Parameter | undefined> {
    try {
      const request = new GetParameterCommand({ Name: name, WithDecryption: true });
      const { Parameter: found } = await this.#client.send(request);
      return { value: found?.Value ?? "", changedAtMs: found?.LastModifiedDate?.getTime() ?? 0 };
    } catch (error) {
      if (error instanceof ParameterNotFound) return undefined;
      throw error;
    }
  }

  async write(name: string, value: string): Promise<void> {
    await this.#put(name, value, { Overwrite: true });
  }

  /** This is one atomic step: of several concurrent calls, one creates the parameter. */
  async createUnlessExists(name: string, value: string): Promise<"created" | "exists"> {
    try {
      await this.#put(name, value, { Overwrite: false });
      return "created";
    } catch (error) {
      if (error instanceof ParameterAlreadyExists) return "exists";
      throw error;
    }
  }

  async #put(name: string, value: string, { Overwrite }: { Overwrite: boolean }): Promise<void> {
    const content = { Name: name, Value: value, Type: "SecureString", Overwrite } as const;
    await this.#client.send(new PutParameterCommand(content));
  }
}
