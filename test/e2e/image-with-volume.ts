/** An image like that of a database, which keeps its data in a `VOLUME`. */
import Docker from "dockerode";

const IMAGE = { repo: "skep/with-volume", tag: "1" };

/** @returns the name of busybox with `VOLUME /data`, which stays in the engine like the other images of tests */
export async function imageWithVolume(socketPath: string): Promise<string> {
  const docker = new Docker({ socketPath });
  const name = `${IMAGE.repo}:${IMAGE.tag}`;
  const found = await docker.listImages({ filters: { reference: [name] } });
  if (found.length > 0) return name;
  const container = await docker.createContainer({
    Image: "skep/busybox:1",
    Cmd: ["sh"],
    Volumes: { "/data": {} },
  });
  await container.commit(IMAGE);
  await container.remove({ v: true });
  return name;
}
