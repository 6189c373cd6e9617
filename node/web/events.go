package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

type eventsData struct {
	Filter  url.Values
	Events  []namedEvent
	IsCut   bool          // older events match too
	Unknown *task.Problem // says that the filter's machine or job does not exist, if no event matches
}

// eventsPerPage is how many events the page shows.
const eventsPerPage = 100

// namedEvent is an event with the item of the shard that it is about, if that is known.
type namedEvent struct {
	task.Event
	Item string
}

func events(v *visit) any {
	d := eventsData{Filter: v.eventFilter()}
	query := d.Filter.Clone()
	query.Set("tail", strconv.Itoa(eventsPerPage+1))
	found := v.events(query)
	d.Events = found[:min(len(found), eventsPerPage)]
	d.IsCut = len(found) > eventsPerPage
	if len(found) == 0 { // events outlive their machines and jobs
		job, _ := task.ParseRef(d.Filter.Get("job")) // the API has refused a bad one
		d.Unknown = cmp.Or(v.notFound(apitype.GetNode, d.Filter.Get("node")), v.notFound(apitype.GetJob, job.Job))
	}
	return d
}

// eventFilter returns the filter that was typed, without its spaces.
func (v *visit) eventFilter() url.Values {
	kinds := strings.Fields(strings.ReplaceAll(v.query.Get("kind"), ",", " "))
	v.query.Set("kind", strings.Join(kinds, ","))
	v.query.Set("job", strings.TrimSpace(v.query.Get("job")))
	v.query.Set("node", strings.TrimSpace(v.query.Get("node")))
	return v.params("kind", "job", "node")
}

// notFound returns the API's error if it does not know a name, and otherwise nil.
func (v *visit) notFound[R any](get apitype.Endpoint[apitype.None, R], name string) *task.Problem {
	if name == "" {
		return nil
	}
	if _, err := v.api.Call(v.r.Context(), get.At(name)); errors.Is(err, task.ErrNotFound) {
		return task.Explain(err)
	}
	return nil
}

// defaultEventKinds returns the kinds of events that pages show by default. It omits lease renewals and checkpoints, which are too frequent.
var defaultEventKinds = sync.OnceValue(func() string {
	kinds := []string{string(task.EventLeaseGrant), string(task.EventLeaseRelease), string(task.EventLeaseExpire), string(task.EventLeaseRefuse)}
	for _, k := range task.EventKinds {
		if noun, _, _ := strings.Cut(string(k), "."); noun != "lease" && k != task.EventCheckpoint && !slices.Contains(kinds, noun) {
			kinds = append(kinds, noun)
		}
	}
	return strings.Join(kinds, ",")
})

// events fetches the events that match a query, the newest first.
func (v *visit) events(query url.Values) []namedEvent {
	query.Set("kind", cmp.Or(query.Get("kind"), defaultEventKinds()))
	list := v.get(apitype.ListEvents.Where(query)).Items
	slices.Reverse(list)
	items := v.itemsOf(task.Map(list, func(e task.Event) shardSet { return shardSet{e.Job, e.Stage, e.Shards} }))
	out := make([]namedEvent, len(list))
	for i, e := range list {
		out[i] = namedEvent{e, items[i]}
	}
	return out
}

// downloadEvents sends all events of a filter as JSON Lines.
func downloadEvents(v *visit) {
	for query := v.eventFilter(); ; {
		list := v.get(apitype.ListRawEvents.Where(query))
		if v.err != nil && query.Has("after") {
			v.abortDownload(v.err)
		} else if v.err != nil {
			return
		}
		v.beginDownload("events.jsonl", "application/x-ndjson")
		for _, e := range list.Items {
			_ = json.NewEncoder(v.w).Encode(e)
		}
		query.Set("after", list.Next)
		if list.Next == "" {
			return
		}
	}
}

// sentences has a text template for each kind of event. Upper-case words are placeholders. The event's reason is appended if the template
// has no REASON.
var sentences = map[task.EventKind]string{
	task.EventClusterInit: "The cluster was started", task.EventLeaderElected: "NODE became the leader",
	task.EventNodeJoin: "NODE was let in", task.EventNodeRegister: "NODE started", task.EventNodeOffline: "NODE stopped answering", task.EventNodeOnline: "NODE is back",
	task.EventNodeDrain: "NODE gets no new work", task.EventNodeResume: "NODE gets work again", task.EventNodeLeave: "NODE left the cluster", task.EventNodeSleep: "NODE went to sleep",
	task.EventNodeRules: "The rules by which NODE yields were set", task.EventNodeYield: "NODE yields to its owner", task.EventFreeze: "NODE froze SHARDS", task.EventThaw: "NODE goes on with SHARDS",
	task.EventNodeWake: "lanjobs tried to wake NODE", task.EventNodeUnstable: "NODE crashed too often and gets no new work", task.EventNodeClear: "NODE gets work again after its crashes",
	task.EventNodeRole: "A role change was requested for NODE: TO", task.EventNodeRemove: "NODE was removed",
	task.EventTokenCreate: "The token REASON was created", task.EventTokenUse: "The token REASON was used", task.EventTokenRemove: "The token REASON was revoked",
	task.EventClientAdmit: "Access was given to REASON", task.EventClientRemove: "Access for REASON was revoked",
	task.EventJobSubmit: "The job was submitted", task.EventJobState: "The job STATE", task.EventJobCancel: "The job is being cancelled", task.EventJobRetry: "Work runs again",
	task.EventJobCollect: "The job was old and was removed from the list", task.EventJobPause: "The job was paused", task.EventJobResume: "The job was resumed",
	task.EventJobRemove:   "The job was deleted with its output and files",
	task.EventJobPriority: "The priority was changed from FROM to TO", task.EventJobExpire: "The job ran out of time", task.EventStageState: "Stage STAGE STATE",
	task.EventLeaseGrant: "NODE got SHARDS", task.EventLeaseConfirm: "NODE began SHARDS", task.EventLeaseRenew: "NODE still works on SHARDS", task.EventLeaseExpire: "NODE lost SHARDS",
	task.EventLeaseRelease: "NODE ended SHARDS", task.EventLeaseRefuse: "A late message of NODE about SHARDS was refused", task.EventStop: "NODE was told to stop SHARDS",
	task.EventCheckpoint: "SHARDS saved checkpoint SEQ", task.EventOutput: "SHARDS gave the output REASON", task.EventState: "SHARDS wrote the shared key REASON",
	task.EventShardState: "SHARDS STATE", task.EventShardSkip: "SHARDS did not have to run", task.EventShardCancel: "A person cancelled SHARDS", task.EventShardSplit: "A part of SHARDS became a task of its own",
	task.EventShardCursor: "SHARDS reached position REASON",
	task.EventScheduleSet: "The schedule JOB was TO", task.EventScheduleFire: "The schedule JOB started a run", task.EventScheduleSkip: "A run of JOB was skipped",
	task.EventScheduleQueue: "A run of JOB waits for the previous run", task.EventSchedulePause: "The schedule JOB was paused", task.EventScheduleResume: "The schedule JOB was resumed",
	task.EventAlertOpen: "An alert began", task.EventAlertClose: "An alert ended", task.EventAlertAck: "The alert was acknowledged",
	task.EventChannelSet: "The channel REASON was created or changed", task.EventChannelRemove: "The channel REASON was removed", task.EventSilenceSet: "Alerts were silenced", task.EventSilenceEnd: "The silence was ended",
	task.EventRuleSet: "The alert rule REASON was changed", task.EventNotifyStart: "An alert message is being sent", task.EventNotifyEnd: "Sending an alert message finished",
	task.EventScheduleRemove: "The schedule JOB was removed", task.EventQueueSet: "A queue was created or changed", task.EventQueueRemove: "The queue REASON was removed",
	task.EventUpgradeStart: "An upgrade to REASON was started", task.EventUpgradeCancel: "The upgrade to REASON was cancelled", task.EventUpgradeTry: "NODE restarts with version TO",
	task.EventUpgradeKeep: "NODE keeps version REASON", task.EventUpgradeFail: "The upgrade failed on NODE", task.EventDefaultsChange: "The TO JOB has got today's defaults",
}

// stateVerbs maps a state to the verb that describes entering it, as in "The job waits".
var stateVerbs = map[string]string{
	"pending": "waits", "running": "runs", "open": "began", "partial": "partly succeeded", "cancelled": "was cancelled", "skipped": "was skipped", "waiting": "waits",
}

// retrySentence returns the sentence and the detail of a retry, whose reason reads "3 shards" or "0 shards, updated to the spec SUM".
func retrySentence(reason string) (sentence, detail string) {
	sentence = sentences[task.EventJobRetry]
	number, update, _ := strings.Cut(reason, " shards")
	count, err := strconv.Atoi(number)
	switch {
	case err != nil:
		return sentence, reason
	case update == "":
		return sentence, wording.Count(count, "task")
	case count == 0:
		return "The job was updated", ""
	}
	return "The job was updated, and work runs again", wording.Count(count, "task")
}

// say describes an event in one sentence.
func say(e namedEvent) string {
	text := sentences[e.Kind]
	if text == "" {
		text = strings.NewReplacer(".", " ", "_", " ").Replace(string(e.Kind))
	}
	if e.Stage == onlyStage {
		text = strings.Replace(text, "Stage STAGE", "The main stage", 1)
	}
	shards := taskNumbers(e.Stage, e.Shards)
	if strings.HasPrefix(text, "SHARDS") && e.Item == "" {
		shards = "T" + shards[1:]
	}
	switch e.Kind {
	case task.EventAlertOpen, task.EventAlertClose:
		e.Reason = prose(e.Reason)
	case task.EventJobRetry:
		text, e.Reason = retrySentence(e.Reason)
	case task.EventLeaseRelease, task.EventShardState:
		e.Reason = apitype.NameSignal(e.Reason)
	}
	var details []string
	if e.Item != "" {
		shards, details = e.Item, []string{shards}
	}
	if e.Attempt > 1 && e.Kind == task.EventLeaseGrant {
		details = append(details, fmt.Sprintf("attempt %d", e.Attempt))
	}
	if len(details) > 0 {
		shards += " (" + strings.Join(details, ", ") + ")"
	}
	said := strings.NewReplacer("NODE", cmp.Or(e.NodeName, string(e.Node), "A machine"), "SHARDS", shards, "STAGE", e.Stage, "STATE", cmp.Or(stateVerbs[e.To], e.To), "FROM", e.From, "TO", e.To,
		"REASON", e.Reason, "SEQ", strconv.FormatUint(e.Seq, 10), "JOB", e.JobName).Replace(text)
	if e.Reason != "" && !strings.Contains(text, "REASON") && e.Kind != task.EventLeaseRefuse { // the reason for a refused late message adds nothing to the sentence
		said += ": " + e.Reason
	}
	if e.By != "" {
		said += " (" + person(e.By) + ")"
	}
	return said
}
