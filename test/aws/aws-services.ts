/**
 * Stand-ins on loopback for the services of AWS that `skep-aws` uses, and for the instance metadata
 * service. They accept only requests with the credentials of the instance's role.
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

export const REGION = "eu-test-1";
const ROLE = "host-role";
const SESSION_TOKEN = "session-token";
export const CREDENTIALS = {
  AccessKeyId: "AKIDTEST",
  SecretAccessKey: "secret",
  Token: SESSION_TOKEN,
  Expiration: "2999-01-01T00:00:00Z",
};
const METADATA_TOKEN = "metadata-token";
const XML = { "content-type": "text/xml" };
const JSON_TYPE = { "content-type": "application/x-amz-json-1.1" };

/** The hooks of the template, with the state after each result. Any other result ends the instance. */
const HOOKS: Readonly<Record<string, { waits: string; results: Record<string, string> }>> = {
  launch: { waits: "Pending:Wait", results: { CONTINUE: "InService" } },
  drain: { waits: "Terminating:Wait", results: { ABANDON: "Terminating:Retained" } },
};

interface Reply {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

interface StoredObject {
  readonly content: Uint8Array;
  readonly changedAt: Date;
}

export class AwsServices implements AsyncDisposable {
  readonly parameters = new Map<string, { readonly value: string; changedAtMs: number }>();
  /** State of each instance, by the name of the group. */
  readonly groups = new Map<string, Map<string, string>>();
  /** By `BUCKET/KEY`. */
  readonly objects = new Map<string, StoredObject>();
  /** `STACK RESOURCE INSTANCE STATUS` */
  readonly signals: string[] = [];
  /** `INSTANCE RESULT`, or `INSTANCE HEARTBEAT` */
  readonly hookCalls: string[] = [];
  readonly unhealthy = new Set<string>();
  stackStatus = "CREATE_IN_PROGRESS";
  /** The region that the metadata service names. Another one is for tests that use only that service. */
  region = REGION;
  ecrTokens = 0;
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch((error: unknown) => {
      response.writeHead(500).end(String(error));
    });
  });

  static async start(): Promise<AwsServices> {
    const services = new AwsServices();
    await new Promise<void>((resolve) => {
      services.#server.listen(0, "127.0.0.1", resolve);
    });
    return services;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The metadata service as this instance sees it. */
  metadataUrl(instanceId: string): string {
    return `${this.url}/${instanceId}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await buffer(request);
    const { status = 200, headers, body: content } = this.#replyTo(request, body);
    response.writeHead(status, headers).end(content);
  }

  #replyTo(request: IncomingMessage, body: Buffer): Reply {
    const { pathname } = new URL(request.url ?? "", this.url);
    const [, instanceId = "", path] = /^\/(i-\w+)\/latest\/(.*)$/.exec(pathname) ?? [];
    if (path !== undefined) return metadataReply(request, instanceId, this.region, path);
    if (!isSigned(request)) return { status: 403, body: "not signed by the instance's role" };
    const target = request.headers["x-amz-target"];
    if (typeof target === "string")
      return this.#callJson(target.split(".")[1] ?? "", JSON.parse(String(body)) as JsonRequest);
    if (request.method === "POST") return this.#callQuery(new URLSearchParams(String(body)));
    return this.#accessObject(request.method ?? "", pathname.slice(1), body);
  }

  #callJson(operation: string, { Name: name = "", Overwrite, Value }: JsonRequest): Reply {
    const found = this.parameters.get(name);
    switch (operation) {
      case "GetParameter":
        if (found === undefined) return jsonError("ParameterNotFound");
        return json({
          Parameter: { Name: name, Value: found.value, LastModifiedDate: found.changedAtMs / 1000 },
        });
      case "PutParameter":
        if (found !== undefined && Overwrite !== true) return jsonError("ParameterAlreadyExists");
        this.parameters.set(name, { value: Value ?? "", changedAtMs: Date.now() });
        return json({ Version: 1 });
      case "GetAuthorizationToken": {
        const token = Buffer.from(`AWS:token-${++this.ecrTokens}`).toString("base64");
        return json({ authorizationData: [{ authorizationToken: token }] });
      }
      default:
        return jsonError("UnknownOperation");
    }
  }

  #callQuery(request: URLSearchParams): Reply {
    const operation = request.get("Action") ?? "";
    const instance = request.get("InstanceId") ?? "";
    switch (operation) {
      case "DescribeAutoScalingGroups":
        return xml(operation, this.#describeGroups(request));
      case "CompleteLifecycleAction":
      case "RecordLifecycleActionHeartbeat":
        return this.#callHook(operation, request);
      case "SetInstanceHealth":
        if (request.get("HealthStatus") === "Unhealthy") this.unhealthy.add(instance);
        return xml(operation, "");
      case "SignalResource": {
        if (!this.stackStatus.endsWith("_IN_PROGRESS"))
          return invalid(`Stack is in ${this.stackStatus} state and cannot be signaled`);
        const fields = ["StackName", "LogicalResourceId", "UniqueId", "Status"];
        this.signals.push(fields.map((field) => request.get(field)).join(" "));
        return xml(operation, "");
      }
      default:
        return { status: 400, body: `unknown operation ${operation}` };
    }
  }

  #callHook(operation: string, request: URLSearchParams): Reply {
    const instance = request.get("InstanceId") ?? "";
    const group = this.groups.get(request.get("AutoScalingGroupName") ?? "");
    const hook = HOOKS[request.get("LifecycleHookName") ?? ""];
    if (hook === undefined || group?.get(instance) !== hook.waits)
      return invalid(`No active Lifecycle Action found with instance ID ${instance}`);
    const result = request.get("LifecycleActionResult") ?? "HEARTBEAT";
    const next = { HEARTBEAT: hook.waits, ...hook.results }[result];
    if (next === undefined) group.delete(instance);
    else group.set(instance, next);
    this.hookCalls.push(`${instance} ${result}`);
    return xml(operation, "");
  }

  #describeGroups(request: URLSearchParams): string {
    const named = [...request].filter(([key]) => key.startsWith("AutoScalingGroupNames.member."));
    const groups = named.flatMap(([, name]) => {
      const instances = this.groups.get(name);
      if (instances === undefined) return [];
      const members = [...instances].map(([InstanceId, LifecycleState]) => {
        const HealthStatus = this.unhealthy.has(InstanceId) ? "Unhealthy" : "Healthy";
        return elements({ member: elements({ InstanceId, LifecycleState, HealthStatus }) });
      });
      const RetentionTriggers = elements({ TerminateHookAbandon: "retain" });
      const group = {
        AutoScalingGroupName: name,
        DesiredCapacity: String(instances.size),
        InstanceLifecyclePolicy: elements({ RetentionTriggers }),
        Instances: members.join(""),
      };
      return elements({ member: elements(group) });
    });
    return elements({ AutoScalingGroups: groups.join("") });
  }

  #accessObject(method: string, path: string, content: Buffer): Reply {
    if (method === "PUT") {
      this.objects.set(path, { content, changedAt: new Date(Date.now()) });
      return {};
    }
    const object = this.objects.get(path);
    if (object === undefined) return { status: 404, headers: XML };
    const headers = {
      "last-modified": object.changedAt.toUTCString(),
      "content-length": String(object.content.length),
    };
    return method === "HEAD" ? { headers } : { headers, body: object.content };
  }
}

interface JsonRequest {
  readonly Name?: string;
  readonly Value?: string;
  readonly Overwrite?: boolean;
}

function metadataReply(
  request: IncomingMessage,
  instanceId: string,
  region: string,
  path: string,
): Reply {
  if (path === "api/token")
    return request.method === "PUT" ? { body: METADATA_TOKEN } : { status: 405 };
  // Version 1 of the service, without a token, is switched off.
  if (request.headers["x-aws-ec2-metadata-token"] !== METADATA_TOKEN) return { status: 401 };
  const values = new Map([
    ["instance-id", instanceId],
    ["placement/region", region],
    ["iam/security-credentials/", ROLE],
    [`iam/security-credentials/${ROLE}`, JSON.stringify(CREDENTIALS)],
  ]);
  const value = values.get(path.replace("meta-data/", ""));
  return value === undefined ? { status: 404 } : { body: value };
}

function isSigned({ headers }: IncomingMessage): boolean {
  const scope = `Credential=${CREDENTIALS.AccessKeyId}/`;
  return (
    headers["x-amz-security-token"] === SESSION_TOKEN &&
    headers.authorization?.includes(scope) === true &&
    headers.authorization.includes(`/${REGION}/`)
  );
}

function json(content: object): Reply {
  return { headers: JSON_TYPE, body: JSON.stringify(content) };
}

function jsonError(type: string): Reply {
  return { status: 400, headers: JSON_TYPE, body: JSON.stringify({ __type: type }) };
}

function elements(children: Readonly<Record<string, string>>): string {
  return Object.entries(children)
    .map(([name, content]) => `<${name}>${content}</${name}>`)
    .join("");
}

function invalid(Message: string): Reply {
  const error = elements({ Error: elements({ Type: "Sender", Code: "ValidationError", Message }) });
  return { status: 400, headers: XML, body: elements({ ErrorResponse: error }) };
}

function xml(operation: string, result: string): Reply {
  const content = `<${operation}Result>${result}</${operation}Result>`;
  return { headers: XML, body: `<${operation}Response>${content}</${operation}Response>` };
}
