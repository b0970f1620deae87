/** The record of the outside monitor. Its private part is the URL. */
import { Type } from "@sinclair/typebox";

import { MonitorStatus } from "../docker-api/monitor.js";

/** A cluster has at most one monitor. */
export const MONITOR_KEY = "outside";

export const MonitorFacts = Type.Object({ status: MonitorStatus });
