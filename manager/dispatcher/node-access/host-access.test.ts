import { expect, test } from "vitest";

import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import {
  type ContainerOptions,
  withOptionLabels,
} from "../../../shared/model/container-options.js";
import { hostAccessOf } from "./host-access.js";

const driver = { Name: "local", Options: { type: "none", o: "bind", device: "/" } };

test.each<[TaskSpec, string | undefined]>([
  [{}, undefined],
  [
    {
      ContainerSpec: {
        Mounts: [{ Type: "volume", Source: "data" }, { Type: "tmpfs" }],
        CapabilityAdd: ["CAP_NET_RAW"],
        Privileges: { NoNewPrivileges: true, Seccomp: { Mode: "default" } },
      },
      Networks: [{ Target: "back" }],
      Runtime: "container",
    },
    undefined,
  ],
  [{ ContainerSpec: { Mounts: [{ Type: "bind", Source: "/" }] } }, "mount / of the host"],
  [{ ContainerSpec: { Mounts: [{ Source: "/etc" }] } }, "mount /etc of the host"],
  [
    {
      ContainerSpec: {
        Mounts: [{ Type: "volume", Source: "x", VolumeOptions: { DriverConfig: driver } }],
      },
    },
    "create the volume x with options of its driver",
  ],
  [{ ContainerSpec: { CapabilityAdd: ["SYS_ADMIN"] } }, "have the capability SYS_ADMIN"],
  [{ ContainerSpec: { CapabilityAdd: ["all"] } }, "have the capability all"],
  [
    { ContainerSpec: { Privileges: { Seccomp: { Mode: "unconfined" } } } },
    "run without the usual seccomp rules",
  ],
  [{ ContainerSpec: { Privileges: { AppArmor: { Mode: "disabled" } } } }, "run without AppArmor"],
  [
    { ContainerSpec: { Privileges: { SELinuxContext: { Disable: true } } } },
    "have an SELinux context of their own",
  ],
  [{ Networks: [{ Target: "host" }] }, "use the host's network"],
  [{ Runtime: "plugin" }, "are plugins"],
])("%j", (template, access) => {
  expect(hostAccessOf(template)).toBe(access);
});

test.each<[ContainerOptions, string | undefined]>([
  [{ "shm-size": "1024", tmpfs: ["/a:exec"], ipc: "private", gpus: "reserved" }, undefined],
  [
    { "security-opt": ["no-new-privileges=true"], pull: "always", platform: "linux/arm64" },
    undefined,
  ],
  [{ privileged: "true" }, "privileged"],
  [{ pid: "host" }, "pid=host"],
  [{ ipc: "host" }, "ipc=host"],
  [{ devices: ["/dev/sda"] }, "device=/dev/sda"],
  [{ devices: ["a.com/disk=0"] }, "device=a.com/disk=0"],
  [{ gpus: "all" }, "gpus=all"],
  [{ runtime: "other" }, "runtime=other"],
  [{ "security-opt": ["label=disable"] }, "security-opt=label=disable"],
  [{ "security-opt": ["seccomp={}"] }, "security-opt=seccomp"],
])("the options %j", (options, named) => {
  const access = hostAccessOf({ ContainerSpec: { Labels: withOptionLabels({}, options) } });
  expect(access).toBe(named && `have the option ${named}`);
});
