/** The base of an engine that wraps another one. */
import type { Engine } from "./engine.js";

/** Passes each call on to `engine`. A wrapper spreads the result, and replaces the methods that it changes. */
export function delegateTo(engine: Engine): Engine {
  return {
    ...(engine.images && { images: engine.images }),
    ...(engine.networks && { networks: engine.networks }),
    ...(engine.prober && { prober: engine.prober }),
    ping: (signal) => engine.ping(signal),
    describe: (signal) => engine.describe(signal),
    prepare: (run, signal) => engine.prepare(run, signal),
    start: (taskId, signal) => engine.start(taskId, signal),
    observe: (taskId, signal) => engine.observe(taskId, signal),
    stop: (taskId, options, signal) => engine.stop(taskId, options, signal),
    release: async (taskId) => await engine.release?.(taskId),
    remove: (taskId, signal) => engine.remove(taskId, signal),
    list: (signal) => engine.list(signal),
    events: (signal) => engine.events(signal),
  };
}
