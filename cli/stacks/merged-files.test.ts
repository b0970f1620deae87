// How several Compose files become one.
import { describe, expect, test } from "vitest";
import { parse } from "yaml";

import { load, servicesOf } from "../../test/compose-files.js";
import { printYaml } from "./print-yaml.js";

describe("of several files", () => {
  test("mappings are merged, lists are appended, commands are replaced", () => {
    const files = {
      "compose.yml": `
services:
  web:
    image: web:1
    command: serve --dev
    environment: [MODE=dev, LOG=debug]
    cap_add: [CHOWN]
    ports: ["80:80", "443:443"]
    volumes: ["./src:/app:ro", "data:/data"]
    healthcheck: { test: [CMD, a], retries: 2 }
    logging: { driver: syslog, options: { tag: a } }
`,
      "compose.prod.yml": `
services:
  web:
    image: web:2
    command: [serve]
    environment: { MODE: production }
    cap_add: [CHOWN, KILL]
    ports: ["80:8000/tcp", "443:443/udp", "8080:80"]
    volumes: ["app:/app"]
    healthcheck: { test: [CMD, b] }
    logging: { driver: json-file, options: { max-size: 1m } }
`,
    };
    expect(servicesOf({ files })).toEqual({
      web: {
        image: "web:2",
        command: ["serve"],
        environment: { LOG: "debug", MODE: "production" },
        cap_add: ["CHOWN", "KILL"],
        ports: [
          { mode: "ingress", target: 8000, published: 80, protocol: "tcp" },
          { mode: "ingress", target: 443, published: 443, protocol: "tcp" },
          { mode: "ingress", target: 443, published: 443, protocol: "udp" },
          { mode: "ingress", target: 80, published: 8080, protocol: "tcp" },
        ],
        volumes: [
          { type: "volume", source: "app", target: "/app" },
          { type: "volume", source: "data", target: "/data" },
        ],
        healthcheck: { test: ["CMD", "b"], retries: 2 },
        logging: { driver: "json-file", options: { "max-size": "1m" } },
      },
    });
  });

  describe("in format v3", () => {
    const files = {
      "compose.yml": `
version: "3.8"
services:
  web:
    image: web:1
    read_only: true
    environment: { MODE: dev }
    healthcheck: { test: [CMD, a] }
    ports: ["443:443/tcp", "443:443/udp", "81", "82"]
    secrets: [{ source: key, target: a }, { source: key, target: b }]
    networks: { back: { aliases: [one] } }
    dns: [1.1.1.1]
networks: { back: { internal: true, attachable: true } }
secrets: { key: { file: key } }
`,
      "compose.prod.yml": `
version: "3.8"
services:
  web:
    read_only: false
    env_file: prod.env
    healthcheck: { test: [CMD, b] }
    networks: { back: { aliases: [two] } }
    dns: [1.1.1.1]
networks: { back: { attachable: true } }
`,
      "prod.env": "MODE=prod",
    };

    // The expected values are those of `docker stack config`.
    test("they are merged like by docker stack, with a warning where today's result differs", () => {
      const project = load({ files });
      const { services, networks } = parse(printYaml(project.root)) as Record<string, unknown>;
      expect(services).toEqual({
        web: {
          image: "web:1",
          read_only: true,
          env_file: ["/app/prod.env"],
          environment: { MODE: "prod" },
          healthcheck: { test: ["CMD", "a", "CMD", "b"] },
          ports: [
            { mode: "ingress", target: 82, protocol: "tcp" },
            { mode: "ingress", target: 443, published: 443, protocol: "udp" },
          ],
          secrets: [{ source: "key", target: "b" }],
          networks: { back: { aliases: ["two"] } },
          dns: ["1.1.1.1", "1.1.1.1"],
        },
      });
      expect(networks).toEqual({ back: { attachable: true } });
      const named = project.warnings.map(
        (line) => / (\S+) is merged as in format v3/.exec(line)?.[1],
      );
      expect(named.toSorted()).toEqual([
        "networks.back",
        "services.web.environment",
        "services.web.healthcheck",
        "services.web.networks",
        "services.web.ports",
        "services.web.read_only",
        "services.web.secrets",
      ]);
    });

    test("a file without a version selects today's rules for all", () => {
      const versionless = files["compose.prod.yml"].replace('version: "3.8"', "");
      const project = load({ files: { ...files, "compose.prod.yml": versionless } });
      expect(project.warnings).toEqual([]);
      expect(project.model.services?.get("web")).toMatchObject({
        read_only: false,
        healthcheck: { test: ["CMD", "b"] },
        ports: [{ target: 81 }, { target: 82 }, { protocol: "tcp" }, { protocol: "udp" }],
      });
    });
  });

  test("!reset removes, and !override replaces", () => {
    const files = {
      "compose.yml": `
services:
  web: { image: web, ports: ["80:80"], environment: { A: 1, B: 2 }, dns: [1.1.1.1] }
`,
      "compose.test.yml": `
services:
  web:
    ports: !reset []
    environment: { A: !reset null }
    dns: !override [9.9.9.9]
    cap_add: !reset null
`,
    };
    expect(servicesOf({ files })).toEqual({
      web: { image: "web", environment: { B: "2" }, dns: ["9.9.9.9"] },
    });
  });

  test("a document after another in one file counts as a further file", () => {
    const files = {
      "compose.yml": "services: { a: { image: a } }\n---\nservices: { a: { user: b } }\n",
    };
    expect(servicesOf({ files })).toEqual({ a: { image: "a", user: "b" } });
  });
});
