/**
 * The project `notes`. Its web server stores each note as a file in one volume, and then as a row in the volume of its
 * database. Both sync before they answer, so a sound copy has the file of each row.
 */
import { ProjectFolder } from "../../project-folder.js";
import { PORT } from "./visitors.js";

export const VOLUMES = ["notes_files", "notes_rows"];

export interface Release {
  /** The value of `x-standby`. Without it, the file lacks the line. */
  readonly standby?: string;
  readonly hasBackups?: boolean;
  /** Of both services. */
  readonly constraint?: string;
  /** The web server empties both volumes, as a wrong migration does, and then exits. */
  readonly isBroken?: boolean;
}

const SCRIPTS = {
  "web/cgi-bin/add": `echo "$QUERY_STRING" | dd of="/files/$QUERY_STRING" conv=fsync status=none
wget -q -O /dev/null "http://db/cgi-bin/add?$QUERY_STRING"
printf 'Stored-On: %s\\r\\n\\r\\n' "$NODE"`,
  "db/cgi-bin/add": `echo "$QUERY_STRING" >>/rows/table
sync /rows/table
printf 'Content-Type: text/plain\\r\\n\\r\\n'`,
  "db/cgi-bin/clear": `: >/rows/table
printf 'Content-Type: text/plain\\r\\n\\r\\n'`,
};
const SERVE = "httpd -f -h /www";
const BREAK = "sh -c 'rm /files/*; wget -q -O /dev/null http://db/cgi-bin/clear; exit 1'";

export function notesFolder(): ProjectFolder {
  const folder = new ProjectFolder({});
  for (const [path, script] of Object.entries(SCRIPTS))
    folder.write(path, `#!/bin/sh\nset -e\n${script}\n`, 0o755);
  return folder;
}

export function composeFile(release: Release): string {
  const { constraint = "node.labels.notes==true", isBroken = false, standby } = release;
  const volume = release.hasBackups === true ? "{ x-backup: { keep: 3 } }" : "{}";
  return `name: notes
${standby === undefined ? "" : `x-standby: ${standby}`}
x-service: &service
  image: skep/busybox:1
  pull_policy: never
  stop_signal: SIGKILL
  healthcheck: { test: [CMD, nc, 127.0.0.1, "80"], interval: 1s, timeout: 10s, retries: 10 }
  deploy:
    placement: { constraints: ["${constraint}"] }
    update_config: { monitor: 1s }
services:
  db:
    <<: *service
    command: ${SERVE}
    volumes: ["./db:/www:ro", "rows:/rows"]
  web:
    <<: *service
    command: ${isBroken ? BREAK : SERVE}
    depends_on: [db]
    environment: { NODE: "{{.Node.Hostname}}" }
    ports: ["${PORT}:80"]
    volumes: ["./web:/www:ro", "files:/files"]
volumes:
  files: ${volume}
  rows: ${volume}
`;
}
