/** Requests to routers with curl, from a host of a laboratory. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { RouteList } from "../../shared/docker-api/routes.js";
import { ADDRESS_OF, type Host, type TestCluster } from "../e2e/cluster/test-cluster.js";
import { patienceMs } from "../setup/patience.js";
import type { Described } from "./routed-app.js";

export interface Way {
  /** The default is host1. */
  readonly from?: Host;
  /** The address of the router. The default is that of host2. */
  readonly to?: string;
  readonly flags?: readonly string[];
}

export interface Answer {
  /** 0 if there was none. */
  readonly status: number;
  readonly protocol: string;
  readonly location: string;
  readonly body: string;
}

const END = "\n--end ";

export class RouteClient {
  readonly #cluster: TestCluster;
  #root = "";

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  get rootFile(): string {
    return join(this.#cluster.dir, "routes-root.pem");
  }

  /** The default is the root of the cluster's local authority. */
  async trust(pem?: string): Promise<void> {
    this.#root += pem ?? (await this.list()).LocalRoot ?? "";
    writeFileSync(this.rootFile, this.#root);
  }

  list(): Promise<RouteList> {
    return this.#cluster.get<RouteList>("/skep/v1/routes");
  }

  /** curl sends one request for each number of a range, such as `?[1-20]`, on one connection. */
  async all(
    url: string,
    { flags = [], from = "host1", to = ADDRESS_OF.host2 }: Way = {},
  ): Promise<Answer[]> {
    const { stdout } = await this.#cluster.lab.exec(from, [
      ...(["curl", "--disable", "--silent", "--noproxy", "*", "--path-as-is"] as const),
      ...["--max-time", String(patienceMs(20_000) / 1_000), "--cacert", this.rootFile],
      ...[
        "--connect-to",
        `::${to}:`,
        "--write-out",
        `${END}%{http_code} %{http_version} %{redirect_url}\n`,
      ],
      ...flags,
      url,
    ]);
    return [...stdout.matchAll(new RegExp(`([^]*?)${END}(\\d+) (\\S+) (.*)\n`, "g"))].map(
      ([, body = "", status, protocol = "", location = ""]) => ({
        status: Number(status),
        protocol,
        location,
        body,
      }),
    );
  }

  async get(url: string, way?: Way): Promise<Answer> {
    return (await this.all(url, way))[0]!;
  }

  /** What the application has received. */
  async described(url: string, way?: Way): Promise<Described[]> {
    return (await this.all(url, way)).map(({ body, status }) => {
      if (!body.startsWith("{")) throw new Error(`${url} answers ${status}: ${body}`);
      return JSON.parse(body) as Described;
    });
  }
}
