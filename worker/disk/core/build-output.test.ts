import { expect, test } from "vitest";

import { BuildOutput } from "./build-output.js";

test("a build has created neither its base nor the steps that it found in the cache", () => {
  const output = new BuildOutput();
  const events = [
    "Step 1/3 : from registry.test/base:1",
    "Digest: sha256:ab",
    "Status: Downloaded newer image for registry.test/base:1",
    " ---> aaaaaaaaaaaa\n",
    "Step 2/3 : COPY . /",
    " ---> Using cache\n",
    " ---> bbbbbbbbbbbb\n",
    "Step 3/3 : RUN pip install .",
    " ---> Running in cccccccccccc\n",
    "Successfully built wheel\n",
    " ---> dddddddddddd\n",
    "Successfully built dddddddddddd\n",
    "Successfully tagged web:latest\n",
  ].map((message) => output.read(message));
  expect(events.filter((event) => event !== undefined)).toEqual([
    { kind: "pulled", image: "registry.test/base:1", digest: "sha256:ab" },
    { kind: "used", id: "aaaaaaaaaaaa" },
    { kind: "used", id: "bbbbbbbbbbbb" },
    { kind: "created", id: "dddddddddddd" },
    { kind: "tagged", id: "dddddddddddd", tag: "web:latest" },
  ]);
});
