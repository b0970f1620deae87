import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { RaftMembers } from "../../../test/raft-members.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import type { MemberId } from "../core/member-id.js";

const IDS = ["one", "two", "three"] as MemberId[];

let members: RaftMembers;

beforeEach(async () => {
  members = await RaftMembers.create();
});

afterEach(async () => {
  await members.close();
  expect(members.fatal).toEqual([]);
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const lines = (count: number, name = "line"): string[] =>
  Array.from({ length: count }, (_, i) => `${name} ${i + 1}`);

async function allHave(wanted: readonly string[]): Promise<void> {
  await waitFor(() => {
    for (const { journal } of members.running.values()) expect(journal.lines).toEqual(wanted);
  });
}

describe("three managers", () => {
  test("replicate the proposals of their leader", async () => {
    const leader = await members.bootstrap(IDS);
    await Promise.all(lines(500).map((line) => leader.member.propose(bytes(line))));
    await allHave(lines(500));
  });

  test("elect a new leader when theirs fails, which follows once it is back at another address", async () => {
    const leader = await members.bootstrap(IDS);
    await leader.member.propose(bytes("before"));
    await members.stop(leader.id);
    const next = await waitFor(() => {
      const { leader: found } = members;
      expect(found).toBeDefined();
      return found!;
    });
    await next.member.propose(bytes("meanwhile"));
    const { port } = await members.start(leader.id, { beginning: "join" });
    expect(port).not.toBe(leader.port);
    await next.member.propose(bytes("after"));
    await allHave(["before", "meanwhile", "after"]);
  });
});
