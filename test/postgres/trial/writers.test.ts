import { afterEach, expect, test, vi } from "vitest";

import { ProjectFolder } from "../../project-folder.js";
import type { RunningDatabase } from "../running-database.js";
import { startWriters } from "./writers.js";

afterEach(() => {
  vi.useRealTimers();
});

test("the removal of the writers gives up on frozen hosts, and hides no error", async () => {
  using folder = new ProjectFolder({ "README.md": "" });
  const ContainerSpec = { Secrets: [{ File: { Name: "db_password" } }] };
  const frozenLater = {
    primary: () => Promise.resolve({ task: { Spec: { ContainerSpec } } }),
    sql: () => Promise.resolve(""),
    skep: () => Promise.resolve(""),
    run: () => new Promise(() => undefined),
  };
  vi.useFakeTimers();
  const trial = async (): Promise<void> => {
    await using _writers = await startWriters(
      folder.path,
      frozenLater as unknown as RunningDatabase,
    );
    throw new Error("a row is lost");
  };
  let failure: unknown;
  void trial().catch((error: unknown) => (failure = error));
  await vi.runAllTimersAsync();
  expect(failure).toEqual(new Error("a row is lost"));
});
