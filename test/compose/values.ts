/** The ways in which people write each key, as YAML. Names repeat, so that files collide. */
export type Choices = Readonly<Record<string, readonly string[]>>;

/** One choice per line, or several with ` | ` between them. */
function choices(text: string): string[] {
  return text.trim().split(/ \| |\n\s*/);
}

export const TEMPLATES = [
  ...choices("plain | $A | ${B} | $A-$C | $$A | $${A} | a$ b | ${A:-none} | ${EMPTY:-none}"),
  ...choices("${EMPTY-none} | ${A:+set} | ${EMPTY+set} | ${C:-${B:-$A}}z | ${EMPTY?why}"),
  ...choices('${A:-{"a":{"b":1}}} | ${B:-{}} | ${A:-a b}} | ${COMPOSE_PROJECT_NAME} | $OWN'),
];

/** `%` stands for a template. */
export const ENV_LINES = choices(String.raw`
  A=% | B=% | C=% | D=% | A=1 | B=2 | C=3 | D='%' | export B=exported | C = spaced | D: colon
  A | B | D | A= | B=a#b | C=a # comment | D= # text | # comment | A="a # b" # comment | OWN=file
  D="a\tb\n\"c\" \\ \$A $B" | D='it\'s \n' | D="\a\b\f\v\0101\z" | D=a\nb | D=a=b | D=a "b"
  list[0]=a | a.b-c=d | größe=1 | 1A=b
`).concat('D="two\nlines"', "  C=indented  ", "D='two\n# lines'", "");

export const SERVICE_KEYS: Choices = {
  build: choices(`
    . | ./app | { context: app, target: prod } | { dockerfile: Other } | { args: [A, 'X=%'] }
    { args: { X: 1, B: null } } | { labels: [a=1], tags: [a] } | { secrets: [key] }
    { additional_contexts: { a: ./app, b: "docker-image://b" } } | { additional_contexts: [a=.] }
    { extra_hosts: ["a:10.0.0.1"] } | { extra_hosts: { b: 10.0.0.2 } }`),
  cap_add: choices("[CHOWN] | [KILL, CHOWN] | []"),
  command: choices(String.raw`
    serve | [serve, '%'] | sh -c "a && b" | "" | [] | null | 'a #b c' | a 'b  c'd "" e\ f
    sh -c "grep \d \"a\" \\ \$$A\n" | echo $$(date -u) a\tb`),
  configs: choices(`
    [site] | [{ source: page, target: /site }] | [{ source: site, target: /etc/a, mode: 0440 }]`),
  depends_on: choices(`
    [db] | { db: { condition: service_healthy } } | { db: !reset {} } | { db: !reset null }
    { db: { condition: service_started, required: false, restart: true } }`),
  deploy: choices(`
    { replicas: 2 } | { replicas: "\${N:-3}" } | { replicas: !reset null } | { labels: [a=1, b] }
    { labels: { a: '%' } } | { resources: { limits: { cpus: "0.5", memory: 64M } } }
    { resources: !override { limits: { memory: 1.5gb } } } | { placement: { constraints: [a==b] } }
    { placement: { constraints: [c==d] } } | { update_config: { delay: 90s, x-canary: 1 } }
    { update_config: { order: start-first, x-canary: 2 } } | { restart_policy: { delay: 1d } }`),
  devices: choices(`
    [/dev/a] | ["/dev/b:/dev/a:r"] | [{ source: /dev/c, target: /dev/a, permissions: rw }]
    [/dev/b, "/dev/c:/dev/b"]`),
  dns: choices(`192.0.2.1 | [192.0.2.2, 192.0.2.1] | $EMPTY | [$EMPTY]`),
  dns_search: choices("a.test | [b.test]"),
  entrypoint: choices(`/init | [/init, -v] | "" | [] | null`),
  env_file: choices(`
    a.env | [b.env, a.env] | [a.env, b.env, a.env] | [{ path: a.env }] | [b.env]
    [{ path: raw.env, format: raw }] | [raw.env] | [{ path: none.env, required: false }]`),
  environment: choices(`
    ['OWN=%', A] | { OWN: '%', B: null } | [D, 'C=%', C=last] | { D: 1.10, E: true, F: 010 }
    { D: '%', E: no, F: 0x1f } | [A=, E=a=b] | {} | { <<: *variables, E: own } | *variables`),
  extra_hosts: choices(`
    ["a:10.0.0.1"] | [a=10.0.0.2, "b=[::1]"] | { a: 10.0.0.1 } | { b: ["::2", 10.0.0.3] }`),
  healthcheck: choices(`
    { test: 'check %' } | { test: [CMD, check], interval: 1m30s } | { disable: true }
    { retries: "\${N:-2}", timeout: 1.5s } | { test: [NONE] } | { interval: !reset null }`),
  hostname: choices("a | $EMPTY"),
  init: choices('true | false | "${N:-yes}"'),
  labels: choices("[a=1, b] | { a: '%', c: null } | { b: 2, $A: true } | ['d.$EMPTY=%']"),
  logging: choices(`
    { driver: local } | { driver: syslog, options: { tag: '%' } } | { options: { max-file: 3 } }`),
  networks: choices(`
    [front] | [front, back] | { back: { aliases: [a] } } | { back: { aliases: [b] }, default: {} }
    { front: null, back: !reset null } | { back: !override { aliases: [c] } }`),
  ports: choices(`
    [80] | ["8080:80", "8080:80"] | ["8080:80/udp"] | ["127.0.0.1:81:81", "[::1]:81:81"]
    ["10.0.0.1:81:81"] | ["9000-9001:90-91"] | [{ target: 80, published: "8080", mode: host }]
    ["127.0.0.1::82"] | ["$EMPTY:83"] | [{ target: 84, published: $EMPTY }] | [!reset 85, 86]`),
  profiles: choices("[debug] | [test, ci] | []"),
  pull_policy: choices("always | missing"),
  read_only: choices("true | false"),
  restart: choices('always | "no" | no | on-failure:3'),
  secrets: choices(`
    [key] | [key, token, key] | [{ source: token, target: /run/secrets/key }]
    [{ source: key, target: other, uid: "1", mode: "0400" }]`),
  shm_size: choices("64m | 1024 | 1GB"),
  stop_grace_period: choices("1m | 500ms | 1h1s | 1w2d"),
  sysctls: choices("[net.a=1] | { net.a: 2, net.b: 3 }"),
  tmpfs: choices(`/run | [/run, "/tmp:size=1m"] | ["/tmp:size=2m"]`),
  ulimits: choices("{ nproc: 1 } | { nofile: { soft: 1, hard: 2 } } | { nproc: '${N:-3}' }"),
  user: choices("app | '1:1' | '%'"),
  volumes: choices(`
    ["data:/data"] | ["logs:/data:ro"] | [/data] | ["logs:/data/"] | ["./app:/app:ro"]
    ["~/a:/app"] | ["/srv:/srv:ro,z,rslave", "data:/srv:nocopy"] | ["/srv:/srv:ro,rw"]
    [{ type: bind, source: app, target: /app, read_only: true }]
    [{ type: tmpfs, target: /data, tmpfs: { size: 1m } }]
    [{ type: volume, source: data, target: /app, volume: { subpath: a } }]`),
  "x-other": choices("{ a: [1] } | { b: '%' }"),
  "x-route": choices(
    "shop.test:80 | staging.test:80 | $EMPTY | [a.test:80] | ['*.b.test:80,tls=off']",
  ),
  "x-schedule": choices(`
    "@daily" | 0 * * * * | { cron: "*/5 * * * *", overlap: allow } | { timezone: UTC }`),
};

/** Skep reads these in another way than Compose, and must say so. */
export const WARNED_KEYS: Choices = {
  command: choices("migrate && serve | serve > log"),
  environment: choices("{ E: 2024-01-01 } | { E: 1_000 } | { E: 0.00001 }"),
  ports: choices('["8080:81"] | ["127.0.0.1:8080:80"] | ["7000-7002:70"]'),
};

const VOLUMES = choices(`
  null | { name: other } | { labels: [a=1] } | { labels: { b: '%' } } | { driver_opts: { a: 1 } }
  { x-backup: { schedule: "@daily", keep: 3 } } | { x-backup: { schedule: "@yearly" } }
  { x-backup: !override { verify: "@weekly" } } | { x-backup: { keep: !reset null, stop: true } }`);
const EXTERNAL = choices("null | { name: theirs } | { external: true } | { external: false }");
const NETWORKS = choices(`
  null | { internal: true } | { name: "\${COMPOSE_PROJECT_NAME}-net" } | !override { attachable: true }
  { ipam: { config: [{ subnet: 10.1.0.0/24 }] } } | { ipam: { config: [{ subnet: 10.2.0.0/24 }] } }
  { ipam: { config: [{ subnet: 10.1.0.0/24, gateway: 10.1.0.9 }] } }`);
const FILES = choices("{ file: a.env } | { file: ./app/page, name: named }");

export const OBJECTS: Readonly<Record<string, Choices>> = {
  networks: { front: EXTERNAL, back: NETWORKS },
  volumes: { data: VOLUMES, logs: EXTERNAL },
  secrets: { key: FILES, token: ["{ environment: HOME }"] },
  configs: { site: FILES, page: ["{ content: 'a %' }"] },
};
