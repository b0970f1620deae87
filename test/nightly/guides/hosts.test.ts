// The commands of the guides about hosts, one page after the other on one cluster. A MACVLAN
// interface with WireGuard's name and MTU stands in for the VPN.
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { Page } from "../../guides/page.js";
import { Reader, READER_OBSTACLE } from "../../guides/reader.js";
import { describeIf } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const joinVpn = (host: string) => `ip link add wg0 link eth0 mtu 1420 up type macvlan
  ip address add 198.51.100.${host.slice(-1)}/24 dev wg0`;
const CUT_OFF = `nft 'table inet off { chain in { type filter hook prerouting priority -400; iifname { eth0, wg0 } drop; }; }'`;

describeIf("the guides about hosts", READER_OBSTACLE, () => {
  let reader: Reader;
  const run = (script: string) => reader.run(script);

  beforeAll(async () => {
    reader = await Reader.start(4);
    for (const name of reader.names) await reader.hosts.on(name, joinVpn(name));
  }, SET_UP_TIMEOUT_MS);

  afterAll(() => reader[Symbol.asyncDispose]());

  describe("on four hosts", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("hosts are joined over a VPN, with its MTU", async () => {
      const page = new Page("reference/vpn.md");
      expect(await run(page.next())).toMatch(/host1 198.51.100.1\nhost2 198.51.100.2\n/);
      await run("skep swarm update --silence-limit 20s");
      const printed = await run(page.next());
      expect(printed).toMatch(/^1370$/m);
      expect(printed.match(/1 packets received/g)).toHaveLength(3);
      page.expectFinished();
    });

    test("logs reach the journal and a syslog server, and metrics their port", async () => {
      const page = new Page("reference/monitoring-details.md");
      const onHost = (script: string) => reader.hosts.on("host1", script);
      expect(await run(page.next())).toMatch(/clock\.\d.*@host\d +\| \w{3} /);
      const [toJournal = "", reading = ""] = page.next().split("\n");
      await onHost("systemctl start systemd-journald");
      await reader.hosts.on("host2", "systemctl start systemd-journald");
      await reader.hosts.on("host3", "systemctl start systemd-journald");
      await run(toJournal);
      expect(await onHost(reading)).toMatch(/clock\[\d+\]: \w{3} /);
      await run(page.next());
      const receive = `require("dgram").createSocket("udp4", (line) => { console.log(String(line)); process.exit() }).bind(514)`;
      expect(await onHost(`timeout 30 ${process.execPath} -e '${receive}'`)).toContain("clock");

      const guide = new Page("guides/monitoring.md");
      guide.next(); // the dashboard
      await onHost(guide.next());
      const scraping = guide.next();
      await eventuallyPasses(async () => {
        const atAddress = scraping.replaceAll("host1", "192.0.2.1");
        expect(await onHost(atAddress)).toMatch(/^skep_ready 1$[^]*^ready$/m);
      });
    });

    test("a host is drained, and then replaced together with its volume", async () => {
      const page = new Page("guides/maintenance.md", { "add --": "add --advertise-addr wg0 --" });
      page.next(); // these hosts cannot reboot, unlike those of test/nightly/reboot/
      const hosts = () => run("skep service ps -f desired-state=running --format {{.Node}} clock");
      await run(page.next());
      expect(await hosts()).not.toContain("host2");
      await run(page.next());
      await run(`skep service create -q --name db --stop-signal KILL --constraint node.hostname==host2 \
          --mount source=data,target=/data busybox sh -c 'hostname >>/data/starts; sleep 1d'
        skep service update -q --constraint-rm node.hostname==host2 db`);
      const first = await run("skep exec db cat /data/starts");
      page.next(); // the only spare host is added by the next block
      await run(page.next());
      page.next(); // test/release/set-up/ upgrades a cluster
      page.expectFinished();
      expect(await run("skep node ls --format '{{.Hostname}}'")).toBe("host1\nhost3\nhost4");
      expect(await run("skep exec db head -n 1 /data/starts")).toBe(first);
    });

    test("a lost host is found and removed", async () => {
      const page = new Page("guides/lost-host.md", {
        // The volume of the previous test may have moved to this host.
        "--force host2": "--force --discard-volumes host3",
      });
      await reader.hosts.on("host3", CUT_OFF);
      // The script would end at the exit status of a warning.
      const looking = page.next().replace("skep status", "skep status || echo exit $?");
      await eventuallyPasses(async () => {
        expect(await run(looking)).toMatch(/host3 is down.*\nexit 2\n/s);
      });
      await run(page.next());
      page.next(); // no spare host is left
      page.next(); // test/nightly/drill/ runs both kinds of drill
      page.next();
      page.expectFinished();
      expect(await run("skep node ls --format '{{.Hostname}}'")).toBe("host1\nhost4");
    });
  });
});
