# Configuration of skepd: /etc/skep/skepd.yaml. The keys are the flags of `skepd --help`; a flag on the
# command line takes precedence. Changes count from the next start of skepd.

# Directory for persistent state.
#data-dir: /var/lib/skep

# Unix socket of the API.
#socket: /run/skep/skep.sock

# Address on which this host listens for other hosts.
#listen-addr: 0.0.0.0:2377

# Address or interface advertised to other hosts; needed on managers with several network cards.
#advertise-addr: 192.168.77.1

# Addresses of managers, in addition to the known ones.
#manager-addr: []

# Engine that runs the tasks: auto, docker or process.
#engine: auto

# Socket of the Docker engine.
#engine-socket: /var/run/docker.sock

# Whether to set up the cluster's networks on this host: auto or off.
#networks: auto

# Name of this host in the cluster; default: that of the system.
#hostname: host1

# Remove kept logs and unused images of tasks when the disk is this full, in percent; 100: never.
#clean-disk-above: 85

# Take no new tasks while the disk is this full, in percent; 100: never.
#disk-full-above: 95

# A manager refuses a push if the cluster's images would exceed this size, in GiB.
#image-store-limit: 20

# Minimum level of log messages: debug, info, warn, error or silent.
#log-level: info

# Address on which metrics are also served over TCP; a port alone means 127.0.0.1.
#metrics-addr: 9323

# Space for the logs of ended tasks, which stay for 7 days, in GiB; 0: keep none.
#task-log-limit: 1

# Number of ended tasks whose logs are kept.
#task-log-files: 5000

# Blank disk for the volumes with a standby, which skepd formats; default: a file in the data directory.
#pool-device: /dev/disk/by-id/virtio-pool

# User-defined resources of this host, such as [gpu=UUID1, ssd=4].
#generic-resource: []

# Whether tasks may be privileged, or use this host's devices, processes or IPC: allow or deny.
#privileged-tasks: deny

# Memory that tasks leave to the system, Docker and skepd, in MiB; default: 384 and 5 % of the host's.
#reserved-memory: 512

# The cgroup that limits all tasks together: auto, off or a path.
#task-cgroup: auto

# Address on which a manager also serves the API over TCP, with TLS and client certificates.
# See `skep docs access`.
#api: tcp://0.0.0.0:2376

# Names or addresses that clients of the API over TCP use, besides those of this host, such as
# [skep.example.com].
#api-name: []

# Where this host finds its cluster, and joins it by itself: a file or directory, https://… or exec:PROGRAM.
# See `skep docs vms`.
#join-from: /mnt/skep

# Role with which it joins: worker or manager.
#join-role: worker

# Node that this host replaces when it joins; default with join-from: one of the same name.
#replaces: host1
