/**
 * The Go types of Docker's API client, to which the templates of `docker inspect` refer: structs with
 * their fields in order.
 *
 * A field is `Name:type`, `Name=JsonName:type`, or `+Type` for an embedded struct. Types are those of
 * Go; named strings and all sizes of integers are `string` and `int`.
 */
const DECLARATIONS = `
Service ID:string +Meta Spec:ServiceSpec PreviousSpec:*ServiceSpec Endpoint:Endpoint UpdateStatus:*UpdateStatus ServiceStatus:*ServiceStatus JobStatus:*JobStatus RebalanceStatus:*RebalanceStatus AvailabilityStatus:*AvailabilityStatus
Meta Version:Version CreatedAt:Time UpdatedAt:Time
Version Index:int
Annotations Name:string Labels:map[]string
ServiceSpec +Annotations TaskTemplate:TaskSpec Mode:ServiceMode UpdateConfig:*UpdateConfig RollbackConfig:*UpdateConfig Networks:[]NetworkAttachmentConfig EndpointSpec:*EndpointSpec
ServiceMode Replicated:*ReplicatedService Global:*GlobalService ReplicatedJob:*ReplicatedJob GlobalJob:*GlobalJob
ReplicatedService Replicas:*int
GlobalService
ReplicatedJob MaxConcurrent:*int TotalCompletions:*int
GlobalJob
UpdateConfig Parallelism:int Delay:Duration FailureAction:string Monitor:Duration MaxFailureRatio:float Order:string
UpdateStatus State:string StartedAt:*Time CompletedAt:*Time Message:string
RebalanceStatus State:string By:string StartedAt:*Time CompletedAt:*Time Moved:int Avoided:[]string Message:string
AvailabilityStatus Minimum:int Ready:int Waits:[]string
ServiceStatus RunningTasks:int DesiredTasks:int CompletedTasks:int
JobStatus JobIteration:Version LastExecution:Time
Endpoint Spec:EndpointSpec Ports:[]PortConfig VirtualIPs:[]EndpointVirtualIP
EndpointSpec Mode:string Ports:[]PortConfig
PortConfig Name:string Protocol:string TargetPort:int PublishedPort:int PublishMode:string
EndpointVirtualIP NetworkID:string Addr:string
TaskSpec ContainerSpec:*ContainerSpec PluginSpec:*any NetworkAttachmentSpec:*any Resources:*ResourceRequirements RestartPolicy:*RestartPolicy Placement:*Placement Networks:[]NetworkAttachmentConfig LogDriver:*Driver ForceUpdate:int Runtime:string
ContainerSpec Image:string Labels:map[]string Command:[]string Args:[]string Hostname:string Env:[]string Dir:string User:string Groups:[]string Privileges:*Privileges Init:*bool StopSignal:string TTY:bool OpenStdin:bool ReadOnly:bool Mounts:[]Mount StopGracePeriod:*Duration Healthcheck:*HealthcheckConfig Hosts:[]string DNSConfig:*DNSConfig Secrets:[]*SecretReference Configs:[]*ConfigReference Isolation:string Sysctls:map[]string CapabilityAdd:[]string CapabilityDrop:[]string Ulimits:[]*Ulimit OomScoreAdj:int
Privileges CredentialSpec:*CredentialSpec SELinuxContext:*SELinuxContext Seccomp:*SeccompOpts AppArmor:*AppArmorOpts NoNewPrivileges:bool
CredentialSpec Config:string File:string Registry:string
SELinuxContext Disable:bool User:string Role:string Type:string Level:string
SeccompOpts Mode:string Profile:[]byte
AppArmorOpts Mode:string
Mount Type:string Source:string Target:string ReadOnly:bool Consistency:string BindOptions:*BindOptions VolumeOptions:*VolumeOptions ImageOptions:*ImageOptions TmpfsOptions:*TmpfsOptions ClusterOptions:*any
BindOptions Propagation:string NonRecursive:bool CreateMountpoint:bool ReadOnlyNonRecursive:bool ReadOnlyForceRecursive:bool
VolumeOptions NoCopy:bool Labels:map[]string Subpath:string DriverConfig:*Driver
ImageOptions Subpath:string
TmpfsOptions SizeBytes:int Mode:int Options:[][]string
HealthcheckConfig Test:[]string Interval:Duration Timeout:Duration StartPeriod:Duration StartInterval:Duration Retries:int
DNSConfig Nameservers:[]string Search:[]string Options:[]string
SecretReference File:*FileTarget SecretID:string SecretName:string
ConfigReference File:*FileTarget Runtime:*any ConfigID:string ConfigName:string
FileTarget Name:string UID:string GID:string Mode:int
Ulimit Name:string Hard:int Soft:int
ResourceRequirements Limits:*Limit Reservations:*Resources SwapBytes:*int MemorySwappiness:*int
Limit NanoCPUs:int MemoryBytes:int Pids:int
Resources NanoCPUs:int MemoryBytes:int GenericResources:[]GenericResource
GenericResource NamedResourceSpec:*NamedGenericResource DiscreteResourceSpec:*DiscreteGenericResource
NamedGenericResource Kind:string Value:string
DiscreteGenericResource Kind:string Value:int
RestartPolicy Condition:string Delay:*Duration MaxAttempts:*int Window:*Duration
Placement Constraints:[]string Preferences:[]PlacementPreference MaxReplicas:int Platforms:[]Platform
PlacementPreference Spread:*SpreadOver
SpreadOver SpreadDescriptor:string
Platform Architecture:string OS:string
NetworkAttachmentConfig Target:string Aliases:[]string DriverOpts:map[]string
Driver Name:string Options:map[]string
Node ID:string +Meta Spec:NodeSpec Description:NodeDescription Status:NodeStatus ManagerStatus:*ManagerStatus
NodeSpec +Annotations Role:string Availability:string
NodeDescription Hostname:string Platform:Platform Resources:Resources Engine:EngineDescription TLSInfo:TLSInfo CSIInfo:[]any
EngineDescription EngineVersion:string Labels:map[]string Plugins:[]PluginDescription
PluginDescription Type:string Name:string
TLSInfo TrustRoot:string CertIssuerSubject:[]byte CertIssuerPublicKey:[]byte
NodeStatus State:string Message:string Addr:string
ManagerStatus Leader:bool Reachability:string Addr:string
Network Name:string ID=Id:string Created:Time Scope:string Driver:string EnableIPv4:bool EnableIPv6:bool IPAM:IPAM Internal:bool Attachable:bool Ingress:bool ConfigFrom:ConfigReferenceNetwork ConfigOnly:bool Containers:map[]EndpointResource Options:map[]string Labels:map[]string Peers:[]PeerInfo Services:map[]ServiceInfo
IPAM Driver:string Options:map[]string Config:[]IPAMConfig
IPAMConfig Subnet:string IPRange:string Gateway:string AuxAddress=AuxiliaryAddresses:map[]string
ConfigReferenceNetwork Network:string
EndpointResource Name:string EndpointID:string MacAddress:string IPv4Address:string IPv6Address:string
PeerInfo Name:string IP:string
ServiceInfo VIP:string Ports:[]string LocalLBIndex:int Tasks:[]NetworkTask
NetworkTask Name:string EndpointID:string EndpointIP:string Info:map[]string
Secret ID:string +Meta Spec:SecretSpec
SecretSpec +Annotations Data:[]byte Driver:*Driver Templating:*Driver
Config ID:string +Meta Spec:ConfigSpec
ConfigSpec +Annotations Data:[]byte Templating:*Driver
Swarm ID:string +Meta Spec:SwarmSpec TLSInfo:TLSInfo RootRotationInProgress:bool DefaultAddrPool:[]string SubnetSize:int DataPathPort:int JoinTokens:JoinTokens
JoinTokens Worker:string Manager:string
SwarmSpec +Annotations Orchestration:OrchestrationConfig Raft:RaftConfig Dispatcher:DispatcherConfig CAConfig:CAConfig TaskDefaults:TaskDefaults EncryptionConfig:EncryptionConfig
OrchestrationConfig TaskHistoryRetentionLimit:*int
RaftConfig SnapshotInterval:int KeepOldSnapshots:*int LogEntriesForSlowFollowers:int ElectionTick:int HeartbeatTick:int
DispatcherConfig HeartbeatPeriod:Duration
CAConfig NodeCertExpiry:Duration ExternalCAs:[]*any SigningCACert:string SigningCAKey:string ForceRotate:int
TaskDefaults LogDriver:*Driver
EncryptionConfig AutoLockManagers:bool
Message Status=status:string ID=id:string From=from:string Type:string Action:string Actor:Actor Scope=scope:string Time=time:int TimeNano=timeNano:int
Actor ID:string Attributes:map[]string
`;

export interface GoField {
  readonly name: string;
  readonly jsonName: string;
  readonly type: string;
  readonly isEmbedded: boolean;
}

/** Fields of the structs, by the name of the type. */
export const GO_STRUCTS: ReadonlyMap<string, readonly GoField[]> = new Map(
  DECLARATIONS.trim()
    .split("\n")
    .map((line) => {
      const [name = "", ...fields] = line.split(" ");
      return [name, fields.map(parseField)] as const;
    }),
);

function parseField(declaration: string): GoField {
  if (declaration.startsWith("+")) {
    const type = declaration.slice(1);
    return { name: type, jsonName: "", type, isEmbedded: true };
  }
  const [names = "", type = ""] = declaration.split(":");
  const [name = "", jsonName = name] = names.split("=");
  return { name, jsonName, type, isEmbedded: false };
}
