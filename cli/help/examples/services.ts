/** Examples for single services, and for their networks, secrets and configs. */

/** The help of `skep service` shows these, and then the first example of a feature. */
export const FIRST_SERVICE_EXAMPLES = [
  [
    "Run three replicas, on port 8080 of every host",
    "skep service create --name web --replicas 3 --publish 8080:80 nginx",
  ],
  ["Change the number of replicas", "skep service scale web=5"],
] as const;

export const SERVICE_EXAMPLES = [
  ["Run a scheduled job now, and print its log", "skep service run report"],
  ["Roll out another image", "skep service update --image nginx:1.27 web"],
  [
    "Serve an image at an HTTPS address",
    "skep service create --name shop --route shop.example.com:3000 shop:1",
  ],
  ["Run a job every night", "skep service create --name report --schedule '30 2 * * *' report:1"],
  [
    "Show what an update would do, and change nothing",
    "skep service update --plan --env-add LEVEL=debug web",
  ],
  [
    "Hold later updates at one new task, until they are promoted",
    "skep service update --canary 1 web",
  ],
  ["Let the other tasks follow the canaries", "skep service promote web"],
  ["Give up the new version", "skep service abort web"],
  ["Find out why a task waits or fails", "skep service explain web"],
  ["Compare the revisions", "skep service history web"],
  ["Show the settings in a readable form", "skep service inspect --pretty web"],
  ["Follow the output of all tasks", "skep service logs --follow --tail 20 web"],
  ["List the services", "skep service ls"],
  ['The same as "create" with --plan', "skep service plan create --replicas 3 nginx"],
  ['The same as "update" with --plan', "skep service plan update --replicas 6 web"],
  ["List the tasks, with whole error messages", "skep service ps --no-trunc web"],
  [
    "Start on another host, to which you have copied its directory",
    "skep service relocate --to host2 web",
  ],
  ["Spread the tasks again after a host has returned", "skep service rebalance web"],
  ["Remove two services; their volumes stay", "skep service rm web report"],
  ["Undo the last update", "skep service rollback web"],
  ["Return to revision 1", "skep service rollback --to 1 web"],
  ["Show the usage of each task once", "skep service stats --no-stream web"],
  ["Show what happened to the first replica", "skep task explain web.1"],
  ["Create a network that spans all hosts", "skep network create backend"],
  ["Find out why one service cannot reach another", "skep network trace web db:5432"],
  ["List the networks", "skep network ls"],
  ["Encrypt the traffic between hosts", "skep network create --opt encrypted vault"],
  ["Show a network's subnets and options", "skep network inspect backend"],
  ["Remove a network that no service uses", "skep network rm backend"],
  ["Encrypt a network while it serves", "skep network update --encrypted backend"],
  ["Give a full network more addresses", "skep network update --subnet-add 10.20.0.0/22 backend"],
  ["Store a random password", "openssl rand -hex 32 | skep secret create db-password -"],
  ["Replace it in all services that use it", "skep secret rotate db-password new-password.txt"],
  ["List the secrets", "skep secret ls"],
  [
    "Show a secret's labels and dates, but never its data",
    "skep secret inspect --pretty db-password",
  ],
  ["Remove an earlier version", "skep secret rm db-password.v1"],
  ["Store a file", "skep config create nginx.conf ./nginx.conf"],
  ["Replace it in all services that use it", "skep config rotate nginx.conf ./nginx.conf"],
  ["List the configs", "skep config ls"],
  ["Show a config with its data", "skep config inspect --pretty nginx.conf"],
  ["Remove a config that no service uses", "skep config rm nginx.conf"],
] as const;
