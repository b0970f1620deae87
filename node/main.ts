#!/usr/bin/env node
/** Entry point of `skepd`. */
import { allowDistantHosts } from "../shared/connect-attempts.js";
import { GIB, MIB } from "../shared/core/bytes.js";
import { AssertionError } from "../shared/errors/assert.js";
import { reportingBugs } from "../shared/errors/bugs.js";
import { ClusterError } from "../shared/errors/cluster-error.js";
import { Measurements } from "../shared/metrics/measurements.js";
import type { Logger } from "../shared/ports/logger.js";
import { pinoLogger } from "../shared/ports/pino-logger.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { systemRandom } from "../shared/ports/system-random.js";
import { openJoinSource } from "./automatic-join/sources/open-join-source.js";
import { type Flags, readFlags } from "./config/flags.js";
import { parseGenericResources } from "./config/generic-resources.js";
import { explainFullDisk } from "./data-folder/full-disk.js";
import { Skepd, type SkepdOptions } from "./skepd.js";
import { takeActivatedSocket } from "./systemd/activated-socket.js";
import { isHostShuttingDown } from "./systemd/host-shutdown.js";
import { ServiceNotifier } from "./systemd/service-notifier.js";

allowDistantHosts();

void readFlags(process.argv.slice(2)).then(run, (error: unknown) => {
  if (!(error instanceof ClusterError)) throw error;
  console.error(`skepd: ${error.message}`);
  process.exit(1);
});

async function run(flags: Flags): Promise<void> {
  const measurements = new Measurements();
  const logger = reportingBugs(pinoLogger(flags.logLevel), () => measurements.bugs.inc());
  const fail = (cause: unknown): void => {
    const error = explainFullDisk(cause, flags.dataDir);
    logger.error({ error }, "skepd exits after a fatal error");
    console.error(`skepd: ${error instanceof Error ? error.message : String(error)}`);
    process.exit(1);
  };
  process.on("uncaughtException", (cause) => {
    fail(new AssertionError(`uncaught ${String(cause)}`, { cause }));
  });
  const notifier = new ServiceNotifier({ env: process.env, clock: systemClock, logger });
  try {
    const skepd = await Skepd.start({
      dataDir: flags.dataDir,
      socketPath: flags.socket,
      listen: flags.listenAddr,
      advertise: flags.advertiseAddr,
      managers: flags.managerAddr,
      engine: flags.engine,
      engineSocket: flags.engineSocket,
      networks: flags.networks,
      hostname: flags.hostname,
      ...joinSettings(flags),
      genericResources: parseGenericResources(flags.genericResource),
      privilegedTasks: flags.privilegedTasks,
      protection: {
        cgroup: flags.taskCgroup,
        ...(flags.reservedMemory !== undefined && { reserveBytes: flags.reservedMemory * MIB }),
      },
      diskLimits: { cleanAbove: flags.cleanDiskAbove, fullAbove: flags.diskFullAbove },
      poolDevice: flags.poolDevice,
      logLimits: { bytes: flags.taskLogLimit * GIB, files: flags.taskLogFiles },
      imageLimitBytes: flags.imageStoreLimit * GIB,
      programPath: process.env["PATH"] ?? "",
      metricsAddress: flags.metricsAddr,
      ...(flags.api && { remoteApi: { address: flags.api, names: flags.apiName } }),
      clock: systemClock,
      random: systemRandom(),
      logger,
      measurements,
      onFatal: fail,
      activatedSocket: await takeActivatedSocket(process.env, process.pid),
    });
    const closing = endOnSignal(skepd, logger, fail);
    notifier.run((limitMs) => skepd.isAlive(limitMs), closing).catch(fail);
  } catch (error) {
    // Stack traces are for bugs; operating errors are shown as one line.
    if (error instanceof ClusterError) fail(error.message);
    else fail(error);
  }
}

/** A host that joins by itself replaces its own former node, if its data folder was lost. */
function joinSettings(flags: Flags): Pick<SkepdOptions, "automaticJoin" | "replaces"> {
  const { hostname, joinFrom, joinRole: role, replaces } = flags;
  if (joinFrom === undefined) return replaces === undefined ? {} : { replaces };
  const automaticJoin = { source: openJoinSource(joinFrom), role };
  return { automaticJoin, replaces: replaces ?? hostname };
}

/** @returns aborted by the first signal */
function endOnSignal(skepd: Skepd, logger: Logger, fail: (error: unknown) => void): AbortSignal {
  const closing = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    process.on(signal, () => {
      if (closing.signal.aborted) process.exit(1); // a second signal exits immediately
      closing.abort();
      isHostShuttingDown(process.env, logger)
        .then((isShutdown) => skepd.close(isShutdown ? "host" : "daemon"))
        .then(() => process.exit(0), fail);
    });
  }
  return closing.signal;
}
