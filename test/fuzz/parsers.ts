/**
 * Every parser of text and bytes that come from users, files, other hosts or programs, with parts of
 * its language from which inputs are made.
 */
import { parseAddress } from "../../cli/daemon/endpoint.js";
import { parseExtraHost, parseIp, parseSubnets } from "../../cli/flags/addresses.js";
import { parseBytes, parseDuration, parseNanoCpus } from "../../cli/flags/amounts.js";
import { parseFileReference, parseNetwork } from "../../cli/flags/attachments.js";
import {
  parseDnsSearch,
  parseGenericResource,
  parseUlimit,
} from "../../cli/flags/container-values.js";
import { csvFields } from "../../cli/flags/csv.js";
import { parseForwardedPort } from "../../cli/flags/forwarded-port.js";
import { parseLabel } from "../../cli/flags/key-values.js";
import { parseMount } from "../../cli/flags/mount.js";
import { parsePublish } from "../../cli/flags/publish.js";
import { shellWords } from "../../cli/flags/shell-words.js";
import { describeTime, typedTimeMs } from "../../cli/flags/typed-time.js";
import { inputsOf } from "../../cli/images/core/dockerfile.js";
import { parseIgnoreRules } from "../../cli/images/core/path-patterns.js";
import { parseRecord } from "../../cli/recipes/recipe-record.js";
import { commandWords } from "../../cli/stacks/core/command-words.js";
import { parseEnvFile } from "../../cli/stacks/core/env-file.js";
import { InterpolationError, substitute } from "../../cli/stacks/core/interpolate.js";
import { Problems } from "../../cli/stacks/core/problems.js";
import { parseYaml } from "../../cli/stacks/parse-yaml.js";
import { parseFields } from "../../manager/api/containers/core/container-request.js";
import { parseEventQuery } from "../../manager/api/events/core/event-query.js";
import { parseFilters } from "../../manager/api/lookup/core/filters.js";
import { readRegistryAuth } from "../../manager/api/registries/registry-auth.js";
import { parseJoinToken } from "../../manager/certificates/ca/core/join-token.js";
import { parseByteRange } from "../../manager/features/images/core/byte-range.js";
import { parseRegistryRoute } from "../../manager/features/images/core/registry-route.js";
import { parseAccounts } from "../../manager/features/routes/core/accounts.js";
import { parseArchiveReport } from "../../manager/features/volumes/backups/archive-report.js";
import {
  parseExpired,
  parseSnapshots,
} from "../../manager/features/volumes/backups/core/snapshots.js";
import { scanSegment } from "../../manager/raft/log/core/scan-segment.js";
import { decodeSnapshotHeader } from "../../manager/raft/snapshots/core/snapshot-format.js";
import { splitPort } from "../../node/addresses/addresses.js";
import { parseJoinDocument } from "../../node/automatic-join/sources/join-document.js";
import { parseGenericResources } from "../../node/config/generic-resources.js";
import { parseContainerRoute } from "../../shared/docker-api/container-routes.js";
import { splitVersion } from "../../shared/docker-api/core/versioned-path.js";
import { parseUnlockKey } from "../../shared/encryption/unlock-key.js";
import { parseBackupPolicy } from "../../shared/model/backup-policy.js";
import { parseConstraint } from "../../shared/model/constraint.js";
import { containerOptions, containerOptionsProblem } from "../../shared/model/container-options.js";
import { cronProblem } from "../../shared/model/cron.js";
import { parseImageReference } from "../../shared/model/image-reference.js";
import { parseRange } from "../../shared/model/ip-address.js";
import { parseRoute } from "../../shared/model/route.js";
import { serviceNameProblem } from "../../shared/model/service-name.js";
import { valueProblem } from "../../shared/model/settings/setting.js";
import { parseTimestamp } from "../../shared/model/timestamp.js";
import { localVolumes } from "../../shared/model/volumes/local-volumes.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import { labelWarnings } from "../../shared/settings/core/check-labels.js";
import { SETTINGS } from "../../shared/settings/core/settings.js";
import { decodeRecords } from "../../shared/tar/tar-header.js";
import { TarReader } from "../../shared/tar/tar-reader.js";
import { Template } from "../../shared/template/core/template.js";
import { decodeText } from "../../shared/text-file.js";
import { BuildOutput } from "../../worker/disk/core/build-output.js";
import { volumeMounts } from "../../worker/disk/core/volume-mounts.js";
import { FrameParser, TerminalParser } from "../../worker/engine/docker/log-entries.js";
import { LengthPrefixed } from "../../worker/network/dns/dns-forward.js";
import { blockingChain } from "../../worker/network/firewall/core/blocking-chain.js";
import { parseEngineRules } from "../../worker/network/firewall/core/engine-rules.js";

export interface ParserCase {
  readonly name: string;
  /** Separated by spaces; `␣` and `⏎` are a space and a line end. */
  readonly parts: string;
  /** May throw a `ClusterError`. */
  readonly parse: (text: string) => unknown;
}

const NO_VARIABLES: ReadonlyMap<string, string> = new Map([["A", "1"]]);
const NOW_MS = Date.UTC(2026, 0, 1);
const TOKEN = `SWMTKN-1-${"a".repeat(50)}-${"b".repeat(25)}`;

const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");

export const PARSERS: readonly ParserCase[] = [
  {
    name: "Go templates",
    parts: `{{ }} {{- ␣-}} {{if {{range {{with {{else {{end}} . .Name $x := = | ( ) " ' \` \\ /* */ 1.5 -0x printf print len index 1000 %9d , ␣ ⏎`,
    parse: (text) => new Template(text).render({ Name: "web", Labels: { a: "1" } }),
  },
  {
    name: "the output of builds",
    parts: `Step␣ 1/2 ␣:␣ FROM ␣--->␣ abcdef Successfully␣ built␣ tagged␣ Digest:␣ ⏎`,
    parse: (text) => new BuildOutput().read(text),
  },
  {
    name: "the table of mounts",
    parts: `/docker /volumes/ \\040 ext4 rw ␣ ⏎`,
    parse: (text) => volumeMounts(text, ["/docker"]),
  },
  {
    name: "Compose files",
    parts: `services: ␣␣ ⏎ - : , [ ] { } &a *a <<: !reset !override | > ' " # 0777 ~ ? web: image: x ---`,
    parse: (text) => parseYaml(text, "compose.yaml"),
  },
  {
    name: "variables in Compose files",
    parts: `$ $$ \${ } A :- :? :+ - ? + _ ␣ x`,
    parse: (text) => substitute(text, { variables: NO_VARIABLES, onUnset: () => undefined }),
  },
  ...(["compose", "literal", "raw"] as const).map((format) => ({
    name: `env files in the format ${format}`,
    parts: `A= B= export␣ ' " \\ \\n # $A \${A} ⏎ ␣ : =`,
    parse: (text: string) =>
      parseEnvFile(text, {
        file: ".env",
        format,
        variables: NO_VARIABLES,
        problems: new Problems(),
      }),
  })),
  { name: "commands in Compose files", parts: `a ' " \\ \` $( ) ; ␣ ⏎`, parse: commandWords },
  {
    name: "routes",
    parts: `a.test *. . / .. : 80 , = strip tls= off cert= auth= redirect= https:// { " ⏎`,
    parse: parseRoute,
  },
  {
    name: "users of a route",
    parts: `ann : $2y$05$ ${"a".repeat(53)} # { ⏎ ␣`,
    parse: (text) => parseAccounts("users", text),
  },
  {
    name: "cron expressions",
    parts: `*␣ *␣*␣*␣ * 0 31 2␣ / - , ? L W # MON ␣ @daily @every␣ 1h s :`,
    parse: (expression) => cronProblem({ expression }),
  },
  {
    name: "policies of backups",
    parts: "7 0 daily last all , ␣ true 10m h",
    parse: (text) => [parseBackupPolicy({ keep: text }), parseBackupPolicy({ stop: text })],
  },
  {
    name: "names and values of settings",
    parts: "skep. x- backup schedule . - : / , 1 [ ] @ = ␣ ⏎",
    parse: (text) => [
      labelWarnings("service", { [text]: "" }),
      ...SETTINGS.map((one) => valueProblem(one, text)),
    ],
  },
  {
    name: "snapshots of restic",
    parts: `[ ] { } , null 1 "id": "time": "paths": "summary": "tags": "remove": "/volume"`,
    parse: (text) => [parseSnapshots(text), parseExpired(text, new Set())],
  },
  { name: "CSV", parts: `" "" , a= = ⏎ ␣`, parse: csvFields },
  { name: "words of a shell", parts: `' " \\ ␣ a # ⏎ $`, parse: shellWords },
  {
    name: "--mount",
    parts: `type=bind type=volume type=tmpfs , src= dst=/a volume-opt= readonly " = tmpfs-size=1g /`,
    parse: parseMount,
  },
  {
    name: "--publish",
    parts: `80 : - / tcp udp published= target= mode=host , 0.0.0.0 [ ]`,
    parse: parsePublish,
  },
  {
    name: "--secret",
    parts: `source= target= uid=0 mode=0400 , = " a /`,
    parse: parseFileReference,
  },
  { name: "--network", parts: `name= alias= driver-opt= , = " a`, parse: parseNetwork },
  { name: "--label", parts: `a = ␣ . "`, parse: parseLabel },
  { name: "durations", parts: `1 0 . h m s ms µs - + 9999999999`, parse: parseDuration },
  { name: "sizes", parts: `1 0 . k MiB g b ␣ - 9999999999`, parse: parseBytes },
  { name: "numbers of CPUs", parts: `1 0 . e + - / 99999999`, parse: parseNanoCpus },
  { name: "--ulimit", parts: `nofile = : 1 - soft`, parse: parseUlimit },
  { name: "--dns-search", parts: `a . - ␣ _`, parse: parseDnsSearch },
  { name: "IP addresses", parts: `1 0 . : :: ffff 255 %eth0`, parse: parseIp },
  { name: "subnets", parts: `10.0.0.0 / 8 fd00:: , 33`, parse: parseSubnets },
  { name: "--host", parts: `a : = 10.0.0.1 :: host-gateway`, parse: parseExtraHost },
  { name: "forwarded ports", parts: `80 : / udp [::1] 0`, parse: parseForwardedPort },
  {
    name: "generic resources",
    parts: `gpu = 1 , a ; -`,
    parse: (text) => [parseGenericResource(text), parseGenericResources([text])],
  },
  {
    name: "container options",
    parts: `[ ] " , / a : = rw 1 null { } label seccomp a.com/gpu`,
    parse: (text) =>
      ["devices", "security-opt", "tmpfs", "platform"].map((name) => {
        const container = { Labels: { [`skep.option.${name}`]: text } };
        return [containerOptions(container), containerOptionsProblem(container)];
      }),
  },
  {
    name: "addresses of the daemon",
    parts: `unix:// tcp:// ssh:// http:// a @ : 22 / [ ] %`,
    parse: (text) => parseAddress(text),
  },
  {
    name: "addresses with ports",
    parts: `10.0.0.1 : 2377 [ ] :: eth0 %`,
    parse: (text) => [splitPort("address", text), parseHostPort(text)],
  },
  {
    name: "image references",
    parts: `a docker.io localhost / : @ sha256: . _ - __ A 0123456789abcdef0123456789abcdef`,
    parse: parseImageReference,
  },
  { name: "names of services", parts: `a - _ 0 . A é`, parse: serviceNameProblem },
  {
    name: "constraints",
    parts: `node.labels.a node.role == != = ! < > ~ ␣ ⏎ manager`,
    parse: parseConstraint,
  },
  {
    name: "names of volumes",
    parts: `{{ }} .Task .ID .Name a { }`,
    parse: (Source) => localVolumes({ ContainerSpec: { Mounts: [{ Type: "volume", Source }] } }),
  },
  { name: "ranges of addresses", parts: `10.0.0.0 / 8 :: 129 .`, parse: parseRange },
  {
    name: "times",
    parts: `1 2026-01-01 T 10 :00 . 5 Z +02:00 h m µs -`,
    parse: (text) => parseTimestamp(text, NOW_MS),
  },
  {
    name: "join tokens",
    parts: `SWMTKN-1- - a 0 ${"a".repeat(50)} ${"b".repeat(25)}`,
    parse: parseJoinToken,
  },
  { name: "unlock keys", parts: `SWMKEY-1- a + / = ${"A".repeat(43)}`, parse: parseUnlockKey },
  {
    name: "files to join",
    parts: `managers: worker-token: ${TOKEN} [ ] , - ⏎ ␣ " ' # { } : 10.0.0.1`,
    parse: (text) => parseJoinDocument(Buffer.from(text), "join.yaml", "worker"),
  },
  {
    name: "text files",
    parts: `\xFF\xFE \xFE\xFF \0 ⏎ \r a \xE4 \xC3\xA4`,
    parse: (text) => decodeText(latin1(text), "file"),
  },
  {
    name: "filters",
    parts: `{ } [ ] " : , true label name a`,
    parse: (text) => parseFilters(text, "any"),
  },
  {
    name: "event queries",
    parts: `1 2026-01-01 T { } " h`,
    parse: (text) => parseEventQuery(() => text, NOW_MS),
  },
  {
    name: "paths of the API",
    parts: `/ v1.50 /v 1 . containers exec json % %2F ? & ..`,
    parse: (text) => parseContainerRoute("GET", splitVersion(text).path),
  },
  {
    name: "bodies of container requests",
    parts: `{ } [ ] " : , null 1 HostConfig`,
    parse: parseFields,
  },
  {
    name: "registry credentials",
    parts: `{ } " : , username auth a`,
    parse: (text) =>
      readRegistryAuth({ headers: { "x-registry-auth": Buffer.from(text).toString("base64url") } }),
  },
  {
    name: "requests to the registry",
    parts: `/ a blobs referrers tags list sha256: %3A bytes= - 1`,
    parse: (text) => [parseByteRange(text, 9), parseRegistryRoute("GET", `/v2/${text}`)],
  },
  {
    name: "Dockerfiles",
    parts: `FROM\t ARG\t COPY\t AS \t \n \\ --from= --mount= , a = $ { } :- " <<a #`,
    parse: (text) => inputsOf(text, { args: {}, target: undefined, contexts: [] }),
  },
  {
    name: "ignore rules",
    parts: `* ** ? [ ] ^ - ( \\ / . ! # a \n`,
    parse: (text) => parseIgnoreRules(text, "file"),
  },
  {
    name: "records of recipes",
    parts: `skep:␣ 0.4.0 changes:␣ [] content:␣ H4sIAAAAAAAAA6uuBQBDv6ajAgAAAA== | - * ␣ ⏎`,
    parse: (text) => parseRecord(text, "file"),
  },
  {
    name: "tar archives",
    parts: `${"\0".repeat(100)} a / 0000644\0 00000000010\0 x g L ustar\0 00 ${"\0".repeat(512)}`,
    parse: (text) => {
      const reader = new TarReader({ entry: () => undefined });
      reader.write(latin1(text));
      reader.end();
    },
  },
  {
    name: "rules of iptables",
    parts: `*filter ⏎ ␣ :DOCKER -A FORWARD POSTROUTING -o docker0 -j MASQUERADE`,
    parse: parseEngineRules,
  },
  {
    name: "chains of nftables",
    parts: `\tchain ␣ a { ⏎ \t} hook forward policy drop accept "`,
    parse: (text) => blockingChain(text, "filtered"),
  },
  {
    name: "typed times",
    parts: `2027-01-31 10:00 :07 ␣ +01 yesterday pm ago minutes 9 99999999999 . / Europe/Berlin UTC`,
    parse: (text) => describeTime(typedTimeMs("at", text, 1e12)),
  },
  {
    name: "reports of archives",
    parts: `null {"address":"a","database":"1","problem":"","spans":[ {"id":"a","bytes":1,"from": 1 1e99 } ]} ,`,
    parse: parseArchiveReport,
  },
  {
    name: "pax headers",
    parts: `1 9 11 ␣ a=b = ⏎ size= -`,
    parse: (text) => decodeRecords(latin1(text)),
  },
  {
    name: "messages of DNS over TCP",
    parts: `\0 \x01 \xFF a`,
    parse: (text) => new LengthPrefixed(() => undefined).push(latin1(text)),
  },
  {
    name: "logs of containers",
    parts: `\x01\0\0\0\0\0\0\x24 2026-01-01T10:00:00.5Z ␣ a=b ⏎ \0`,
    parse: (text) => new FrameParser().push(latin1(text)),
  },
  {
    name: "logs of containers with a terminal",
    parts: `2026-01-01T10:00:00.5Z ␣ a=b ⏎ ${"x".repeat(1_000)}`,
    parse: (text) => new TerminalParser().push(latin1(text)),
  },
  {
    name: "headers of snapshots",
    parts: `skep \0 \x01 \xFF`,
    parse: (text) => decodeSnapshotHeader(latin1(text)),
  },
  {
    name: "segments of the log",
    parts: `\0\0\0\0 \x01 \xFF a`,
    parse: (text) => scanSegment(latin1(text), 1, 0),
  },
];

/** What a parser may throw besides `ClusterError`s. */
export const PARSE_ERRORS = [InterpolationError];
