// Braces and secrets in the values of a Compose file.
import { expect, test } from "vitest";

import { ReleasedProject, web } from "../setup/released-project.js";
import { runSkep } from "../setup/run-skep.js";

const file = (password: string, image = "web:1"): string => `
services:
  web:
    image: ${image}
    environment: { TITLE: "{{ name }}", URL: 'db://u:{{secret "key"}}@db' }
    secrets: [key]
    volumes: ["share:/{{dir}}"]
volumes: { share: { driver_opts: { o: "password={{x" } } }
secrets: { key: { content: ${password} } }`;

test("braces are text and a secret stays a placeholder, also after a rotation and a rollback", async () => {
  await using shop = await ReleasedProject.start();
  const container = async () => (await shop.service("web")).Spec.TaskTemplate?.ContainerSpec;
  const runs = [await shop.deployed(file("first-password"))];
  const first = await container();
  expect(first).toMatchObject({
    Env: ['TITLE={{"{{"}} name }}', 'URL=db://u:{{secret "key"}}@db'],
    Mounts: [{ Target: '/{{"{{"}}dir}}' }],
  });
  const tasks = await shop.taskIds("web");
  await shop.deployed(file("first-password"));
  expect(await shop.taskIds("web")).toEqual(tasks);

  runs.push(await shop.deployed(file("second-password")));
  expect(await shop.taskIds("web")).not.toEqual(tasks);
  runs.push(await shop.swarm.skep("rollback -p myshop"));
  expect((await container())?.Env).toEqual(first?.Env);
  expect(JSON.stringify([runs, await shop.service("web")])).not.toContain("-password");
});

test("stack deploy refuses braces that are no placeholder, as Swarm does", async () => {
  await using shop = await ReleasedProject.start();
  shop.folder.write("compose.yaml", web("web", 'environment: ["A={{y}}"]'));
  const { composeFile, files } = shop.folder;
  const { api, clock } = shop.swarm;
  const words = ["stack", "deploy", "--resolve-image=never", "-c", composeFile, "myshop"];
  const { stderr } = await runSkep(words, { socketPath: api.socketPath, clock, files });
  expect(stderr).toContain('function "y" not defined');
});
