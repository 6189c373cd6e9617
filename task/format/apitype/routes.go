package apitype

import (
	"encoding/json"

	"lanjobs/task"
)

// Prefix begins the path of every route but those for health checks and for a node's own metrics.
const Prefix = "/v1/"

// Jobs and recipes.
var (
	SubmitJob      = route[Typed, SubmitReply]("POST /v1/jobs")
	SubmitJobs     = variant[Typed, Lines[SubmitAnswer]](SubmitJob) // the body has a SubmitLine for each job
	SubmitForm     = variant[*Raw, SubmitReply](SubmitJob)          // the body is a multipart form
	ListJobs       = route[None, JobList]("GET /v1/jobs")
	ListFolds      = route[None, FoldList]("GET /v1/folds")
	ListChanges    = route[None, List[JobChange]]("GET /v1/changes")
	ListTiedJobs   = route[None, List[TiedJob]]("GET /v1/callers/{ref}/jobs")
	CancelJobs     = route[None, ActReply]("POST /v1/jobs/cancel")
	RetryJobs      = route[None, ActReply]("POST /v1/jobs/retry")
	PauseJobs      = route[None, ActReply]("POST /v1/jobs/pause")
	ResumeJobs     = route[None, ActReply]("POST /v1/jobs/resume")
	GetJob         = route[None, JobView]("GET /v1/jobs/{ref}")
	WaitForJob     = route[None, JobView]("GET /v1/jobs/{ref}/wait")
	CancelJob      = route[None, JobView]("DELETE /v1/jobs/{ref}")
	DeleteOldJobs  = route[OldJobsBody, OldJobsReply]("POST /v1/jobs/delete")
	DeleteJob      = route[None, JobView]("POST /v1/jobs/{ref}/delete")
	RetryJob       = route[RetryBody, JobView]("POST /v1/jobs/{ref}/retry")
	PreviewRetry   = route[RetryBody, RetryPreview]("POST /v1/jobs/{ref}/retry/preview")
	PauseJob       = route[None, JobView]("POST /v1/jobs/{ref}/pause")
	ResumeJob      = route[None, JobView]("POST /v1/jobs/{ref}/resume")
	SetJobPriority = route[PriorityBody, JobView]("POST /v1/jobs/{ref}/priority")
	GetJobSpec     = route[None, task.Spec]("GET /v1/jobs/{ref}/spec").Set("format", "json")
	GetJobSum      = variant[None, SpecSum](GetJobSpec).Set("format", "sum")
	GetJobFile     = variant[None, Bytes](GetJobSpec)
	GetJobParams   = route[None, RecipeView]("GET /v1/jobs/{ref}/params")
	ListRecipes    = route[None, List[RecipeView]]("GET /v1/recipes")
	GetRecipe      = route[None, RecipeView]("GET /v1/recipes/{ref}")
	MarkSeen       = route[None, JobView]("POST /v1/jobs/{ref}/seen")
)

// Shards and their output.
var (
	GetOutput     = route[None, Bytes]("GET /v1/jobs/{ref}/output")
	GetOutputPage = route[None, OutputPage]("GET /v1/jobs/{ref}/stream")
	ListShards    = route[None, List[ShardView]]("GET /v1/jobs/{ref}/shards")
	CancelShards  = route[CancelShardsBody, CancelledShards]("POST /v1/jobs/{ref}/shards/cancel")
	ListItems     = route[None, ItemList]("GET /v1/jobs/{ref}/items")
	GetShard      = route[None, ShardView]("GET /v1/jobs/{ref}/shards/{stage}/{n}")
	GetLog        = route[None, Bytes]("GET /v1/jobs/{ref}/shards/{stage}/{n}/attempts/{k}/log")
	SearchOutput  = route[None, FoundOutput]("GET /v1/jobs/{ref}/grep")
	ExplainShards = route[None, List[WhyView]]("GET /v1/jobs/{ref}/why")
	GetTimeline   = route[None, Timeline]("GET /v1/jobs/{ref}/timeline")
	GetGrid       = route[None, Grid]("GET /v1/jobs/{ref}/grid/{stage}")
	ListDead      = route[None, List[DeadGroup]]("GET /v1/dead")
)

// Input files and results.
var (
	ListResults      = route[None, List[ResultView]]("GET /v1/jobs/{ref}/results")
	DownloadResults  = route[None, Bytes]("GET /v1/jobs/{ref}/results.tar")
	DownloadResult   = route[None, Bytes]("GET /v1/jobs/{ref}/results/{stage}/{n}/{name...}")
	MarkFetched      = route[None, JobView]("POST /v1/jobs/{ref}/results/fetched")
	MarkDownloaded   = route[DownloadedBody, JobView]("POST /v1/jobs/{ref}/results/downloaded")
	MarkDelivered    = route[DeliveredBody, JobView]("POST /v1/jobs/{ref}/results/delivered")
	FindMissingFiles = route[FilesBody, MissingView]("POST /v1/files/missing")
	UploadFile       = route[*Raw, None]("PUT /v1/files/{sum}")
	UploadFiles      = route[*Raw, None]("PUT /v1/files")
	DownloadFiles    = route[FilesBody, Bytes]("POST /v1/files/contents")
	CopyFiles        = route[FilesBody, CopyView]("POST /v1/files/copies")
	OfferFiles       = route[OfferBody, task.Home]("POST /v1/files/offers")
	CheckPath        = route[PathBody, List[PathView]]("POST /v1/paths/check")
)

// The files of checkpoints.
var (
	ListCheckpoints    = route[None, List[CheckpointView]]("GET /v1/jobs/{ref}/checkpoints")
	DownloadCheckpoint = route[None, Bytes]("GET /v1/jobs/{ref}/checkpoints/{stage}/{n}")
)

// Schedules.
var (
	ListSchedules   = route[None, List[ScheduleView]]("GET /v1/schedules")
	GetSchedule     = route[None, ScheduleView]("GET /v1/schedules/{ref}")
	GetScheduleSpec = route[None, task.Spec]("GET /v1/schedules/{ref}/spec").Set("format", "json")
	EditSchedule    = route[EditBody, ScheduleView]("PUT /v1/schedules/{ref}/spec")
	DeleteSchedule  = route[None, ScheduleView]("DELETE /v1/schedules/{ref}")
	PauseSchedule   = route[None, ScheduleView]("POST /v1/schedules/{ref}/pause")
	AckSchedule     = route[None, ScheduleView]("POST /v1/schedules/{ref}/ack")
	ResumeSchedule  = route[None, ScheduleView]("POST /v1/schedules/{ref}/resume")
	TriggerSchedule = route[TriggerBody, SubmitReply]("POST /v1/schedules/{ref}/trigger")
)

// Queues.
var (
	ListQueues  = route[None, List[QueueView]]("GET /v1/queues")
	GetQueue    = route[None, QueueView]("GET /v1/queues/{ref}")
	SetQueue    = route[QueueBody, QueueView]("PATCH /v1/queues/{ref}")
	DeleteQueue = route[None, QueueView]("DELETE /v1/queues/{ref}")
	PauseQueue  = route[None, QueueView]("POST /v1/queues/{ref}/pause")
	ResumeQueue = route[None, QueueView]("POST /v1/queues/{ref}/resume")
)

// Machines.
var (
	ListNodes   = route[None, List[NodeView]]("GET /v1/nodes")
	GetNode     = route[None, NodeView]("GET /v1/nodes/{ref}")
	GetStorage  = route[None, StorageView]("GET /v1/nodes/{ref}/storage")
	ListLeases  = route[None, List[LeaseView]]("GET /v1/nodes/{ref}/leases")
	DrainNode   = route[DrainBody, NodeView]("POST /v1/nodes/{ref}/drain")
	YieldNode   = route[YieldBody, NodeView]("POST /v1/nodes/{ref}/yield")
	ResumeNode  = route[None, NodeView]("POST /v1/nodes/{ref}/resume")
	ClearNode   = route[None, NodeView]("POST /v1/nodes/{ref}/clear")
	WakeNode    = route[None, WakeView]("POST /v1/nodes/{ref}/wake")
	LabelNode   = route[LabelBody, NodeView]("POST /v1/nodes/{ref}/label")
	SetNodeRole = route[RoleBody, NodeView]("POST /v1/nodes/{ref}/role")
	RemoveNode  = route[None, NodeView]("DELETE /v1/nodes/{ref}")
	RunDoctor   = route[DoctorBody, List[*DoctorView]]("POST /v1/doctor")
)

// What machines measure of their running tasks, when they are asked.
var (
	ListLive = route[None, List[LiveView]]("GET /v1/live")
	GetLive  = route[None, List[LiveView]]("GET /v1/jobs/{ref}/shards/{stage}/{n}/live")
)

// The whole cluster.
var (
	GetStatus         = route[None, ClusterView]("GET /v1/status")
	GetRawStatus      = variant[None, json.RawMessage](GetStatus) // keeps the fields of a newer node
	ListAllLeases     = route[None, List[LeaseView]]("GET /v1/leases")
	GetUpgrade        = route[None, UpgradeView]("GET /v1/upgrade")
	StartUpgrade      = route[UpgradeBody, UpgradeView]("POST /v1/upgrade")
	CancelUpgrade     = route[None, UpgradeView]("DELETE /v1/upgrade")
	ListEvents        = route[None, List[task.Event]]("GET /v1/events")
	ListRawEvents     = variant[None, List[json.RawMessage]](ListEvents) // keeps the fields of a newer node
	FollowEvents      = variant[None, Lines[task.Event]](ListEvents).Set("follow", "1")
	GetHistory        = route[None, History]("GET /v1/history")
	GetClusterMetrics = route[None, Bytes]("GET /v1/metrics")
)

// Alerts.
var (
	ListAlerts    = route[None, List[task.Alert]]("GET /v1/alerts")
	AckAlert      = route[None, task.Alert]("POST /v1/alerts/{ref}/ack")
	ListSilences  = route[None, List[task.Silence]]("GET /v1/silences")
	CreateSilence = route[SilenceBody, task.Silence]("POST /v1/silences")
	EndSilence    = route[None, None]("DELETE /v1/silences/{ref}")
	ListRules     = route[None, List[task.AlertRule]]("GET /v1/rules")
	SetRule       = route[RuleBody, task.AlertRule]("PATCH /v1/rules/{ref}")
	ListChannels  = route[None, List[task.Channel]]("GET /v1/channels")
	GetChannel    = route[None, task.Channel]("GET /v1/channels/{ref}")
	SetChannel    = route[ChannelBody, task.Channel]("PUT /v1/channels/{ref}")
	DeleteChannel = route[None, task.Channel]("DELETE /v1/channels/{ref}")
	TestChannel   = route[TestBody, TestedChannel]("POST /v1/channels/{ref}/test")
)

// Access to the cluster.
var (
	CreateToken    = route[TokenBody, TokenView]("POST /v1/tokens")
	OfferInstall   = route[InstallBody, InstallView]("POST /v1/tokens/{id}/install")
	ListTokens     = route[None, List[TokenView]]("GET /v1/tokens")
	RevokeToken    = route[None, None]("DELETE /v1/tokens/{id}")
	ListClients    = route[None, List[ClientView]]("GET /v1/clients")
	RemoveClient   = route[None, ClientView]("DELETE /v1/clients/{ref}")
	LogOut         = route[None, ClientView]("DELETE /v1/clients/self")
	WhoAmI         = route[None, WhoView]("GET /v1/whoami")
	ListPairings   = route[None, List[PairingView]]("GET /v1/pairings")
	FindPairing    = route[PairCodeBody, PairingView]("POST /v1/pairings")
	ApprovePairing = route[PairDecision, PairingView]("POST /v1/pairings/{id}/approve")
	RefusePairing  = route[None, None]("DELETE /v1/pairings/{id}")
)

// The node that receives the request.
var (
	GetNodeMetrics = route[None, Bytes]("GET /metrics")
	InitCluster    = route[InitBody, InitView]("POST /v1/init")
	LeaveCluster   = route[LeaveBody, None]("POST /v1/leave")
	ConnectMember  = route[ConnectBody, ConnectView]("POST /v1/connect")
	GetBackup      = route[None, Bytes]("GET /v1/backup")
	GetRecovery    = route[None, RecoverView]("GET /v1/recover")
	RecoverCluster = route[RecoverBody, RecoverView]("POST /v1/recover")
	GetProcess     = route[None, ProcessView]("GET /v1/process")
	HandOver       = route[None, ProcessView]("POST /v1/process/handover")
	StopProcess    = route[StopBody, ProcessView]("POST /v1/process/stop")
	DismissOutage  = route[None, None]("DELETE /v1/outage")
	GetOpenAPI     = route[None, Bytes]("GET /v1/openapi.json")
	CheckHealth    = route[None, Bytes]("GET /healthz")
	CheckReady     = route[None, Bytes]("GET /readyz")
)
