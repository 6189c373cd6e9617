package validate

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/umask"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// Limits on the values in a job spec. Package task has further limits.
const (
	minRetain      = task.Minute
	minPatience    = task.Second // minimum for deadline, start_within and stall_timeout; less is probably a wrong unit
	minWindow      = task.Minute
	maxWindow      = 90 * task.Day
	maxLabelValue  = 255
	MaxKey         = 255
	maxDescription = 4 << 10
	maxDiagnostics = 100 // errors reported at once; users fix the first ones and try again
)

// Violation is a rule that a job spec breaks. Unlike a task.Diagnostic, it has no place in a job file yet.
type Violation struct {
	Stage      int      // index of the stage, or -1 for the whole job
	Fields     []string // the fields that the rule involves, the most likely cause first
	List       string   // the key of a list of files, if Fault speaks of one of them
	Fault      string
	Suggestion string
	IsLimit    bool // the job is too large; Suggestion then suits a typed command too
}

// Message says what is wrong.
func (v Violation) Message() string {
	if v.List == "" {
		return v.Fault
	}
	return v.List + ": " + v.Fault
}

// Spec returns all errors in a job spec. A one-off schedule earlier than now is an error, unless now is the zero time.
func Spec(spec *task.Spec, now time.Time) []task.Diagnostic {
	if spec == nil {
		return []task.Diagnostic{{Message: "there is no job"}}
	}
	var out []task.Diagnostic
	Each(spec, now, func(v Violation) {
		d := task.Diagnostic{Path: v.Fields[0], Message: v.Message(), Suggestion: v.Suggestion}
		if v.Stage >= 0 {
			d.Path = fmt.Sprintf("stages[%d].%s", v.Stage, d.Path)
			if len(spec.Stages) > 1 {
				d.Message = "stage " + names.Quote(spec.Stages[v.Stage].Name) + ": " + d.Message
			}
		}
		if len(out) < maxDiagnostics {
			out = append(out, d)
		}
	})
	return out
}

// Each validates a job spec and calls say for each error.
func Each(spec *task.Spec, now time.Time, say func(Violation)) {
	c := &checker{say: say, stage: -1}
	c.job(spec)
	c.schedule(spec, now)
	c.params(spec.Params)
	c.allFiles(spec)
	if n := len(spec.Stages); n < 1 || n > task.MaxStages {
		c.report(fmt.Sprintf("the job has %d stages, but must have from 1 to %d", n, task.MaxStages), "", "stages")
		return // checking too many stages could take long
	}
	c.graph(spec.Stages)
	total := 0
	for i := range spec.Stages {
		c.stage = i
		c.stageSpec(&spec.Stages[i])
		c.setup(&spec.Stages[i])
		c.image(&spec.Stages[i])
		c.shardKey(spec, i)
		c.from(spec.Stages, i)
		c.undoes(spec.Stages, i)
		c.travel(spec, i)
		total += min(max(spec.Stages[i].Shards, 0), task.MaxShards)
	}
	c.stage = -1
	if total > task.MaxShards {
		c.reportLimit(fmt.Sprintf("all stages together have more than %d tasks", task.MaxShards), splitTheTasks, "stages")
	}
	c.size(spec)
}

type checker struct {
	say   func(Violation)
	stage int // index of the stage that is checked; -1 = the whole job
}

func (c *checker) report(message, suggestion string, fields ...string) {
	c.say(Violation{Stage: c.stage, Fields: fields, Fault: message, Suggestion: suggestion})
}

// reportLimit reports that a job is too large. The way out must suit a job file and a typed command alike.
func (c *checker) reportLimit(message, wayOut string, fields ...string) {
	c.say(Violation{Stage: c.stage, Fields: fields, Fault: message, Suggestion: wayOut, IsLimit: true})
}

func (c *checker) between(field string, v, low, high int) {
	if v < low || v > high {
		c.report(fmt.Sprintf("%s %d is outside the range %d to %d", field, v, low, high), "", field)
	}
}

func (c *checker) length(field string, v, low, high task.Millis) {
	if v < low || v > high {
		c.report(fmt.Sprintf("%s %s is outside the range %s to %s", field, duration.Format(v), duration.Format(low), duration.Format(high)), "", field)
	}
}

// patience checks a time limit, for which 0 means no limit.
func (c *checker) patience(field string, v task.Millis) {
	if v != 0 {
		c.length(field, v, minPatience, duration.Max)
	}
}

func (c *checker) text(field, v string, longest int, lines bool) {
	switch bad := names.Unfit(v); {
	case bad != "":
		c.report(field+" "+bad, "", field)
	case len(v) > longest:
		c.report(fmt.Sprintf("%s is longer than %d bytes", field, longest), "", field)
	case names.HasControl(v, lines):
		c.report(fmt.Sprintf("%s %s has control characters", field, names.Quote(v)), "", field)
	}
}

func (c *checker) stageName(name string) {
	if name == "" {
		c.report("the stage has no name", "add  name: first", "name")
	} else if !names.Valid(name) {
		c.report(fmt.Sprintf("stage name %s %s", names.Quote(name), names.WhyInvalid(name)), names.Suggest(name), "name")
	}
}

func (c *checker) jobName(name string) {
	if name == "" {
		c.report("the job has no name", "add  name: first", "name")
	} else if !names.ValidJob(name) {
		c.report(fmt.Sprintf("job name %s %s", names.Quote(name), names.WhyInvalidJob(name)), names.SuggestJob(name), "name")
	}
}

func (c *checker) job(spec *task.Spec) {
	c.jobName(spec.Name)
	c.text("description", spec.Description, maxDescription, true)
	if !names.Valid(spec.Queue) {
		c.report(fmt.Sprintf("queue name %s %s", names.Quote(spec.Queue), names.WhyInvalid(spec.Queue)), names.Suggest(spec.Queue), "queue")
	}
	if spec.Notify != "" && !names.Valid(spec.Notify) { // the error omits the value, which may be a secret URL
		c.report("notify must be the name of a channel", "give the URL a name: "+paste.Command("lanjobs alerts channel add phone URL")+"; then write  notify: phone", "notify")
	}
	c.between("priority", spec.Priority, 0, task.MaxPriority)
	c.text("idempotency_key", spec.IdempotencyKey, MaxKey, false)
	if strings.Contains(spec.IdempotencyKey, "${") {
		c.report(fmt.Sprintf("idempotency_key %s has a variable without a value", names.Quote(spec.IdempotencyKey)),
			"only ${LANJOBS_JOB_NAME} and the variables in env at the top level have a value before the job starts", "idempotency_key")
	}
	c.length("key_window", spec.KeyWindow, minWindow, maxWindow)
	c.length("retain", spec.Retain, minRetain, duration.Max)
	if spec.Umask&^umask.Bits != 0 {
		c.report("umask may only take rights from the group and from others", "write 63 for the umask 077", "umask")
	}
	c.patience("deadline", spec.Deadline)
	c.patience("start_within", spec.StartWithin)
	if spec.Reader != "" && spec.Reader != task.ReaderLive && spec.Reader != task.ReaderInOrder {
		c.report("reader must be live or in_order", "leave it out", "reader")
	}
	if len(spec.Labels) > task.MaxLabels {
		c.report(fmt.Sprintf("more than %d labels", task.MaxLabels), "", "labels")
	}
	for i, kv := range spec.Labels {
		field := "labels." + kv.Name
		if !names.ValidLabel(kv.Name) {
			c.report(fmt.Sprintf("label %s %s", names.Quote(kv.Name), names.WhyInvalid(kv.Name)), "a label's name has letters, digits and - _ . /, begins with a letter or digit, and is at most 63 long", field)
		}
		if bad := names.Unfit(kv.Value); bad != "" || len(kv.Value) > maxLabelValue || names.Hidden(kv.Value) != "" {
			c.report(fmt.Sprintf("label %s: %s %s", names.Quote(kv.Name), names.Quote(kv.Value), names.WhyInvalid(kv.Value)), fmt.Sprintf("one line of at most %d bytes", maxLabelValue), field)
		}
		if i > 0 && spec.Labels[i-1].Name >= kv.Name {
			c.report("labels are not sorted, or one appears twice", "", field)
		}
	}
}

func (c *checker) size(spec *task.Spec) {
	if bad := names.Unfit(spec.Source); bad != "" {
		c.report("the job file "+bad, "", "source")
	}
	if len(spec.Source) > task.MaxJobFileBytes {
		c.report(fmt.Sprintf("the job file is larger than %d KiB", task.MaxJobFileBytes>>10), "", "source")
	}
	// The text is counted before encoding, because inherited lists can make the JSON huge.
	text, items := textOf(spec)
	if text > task.MaxSpecBytes {
		c.report(fmt.Sprintf("the job has %d KiB of text, but the limit is %d KiB", text>>10, task.MaxSpecBytes>>10), "use less env at the top level", "source")
		return
	}
	data, err := json.Marshal(spec.WithoutItems())
	switch {
	case err != nil:
		c.report("the job cannot be written as JSON: "+err.Error(), "", "source")
	case len(data) > task.MaxSpecBytes:
		c.reportLimit(fmt.Sprintf("the job has %d KiB with the names of its files, but the limit is %d KiB", len(data)>>10, task.MaxSpecBytes>>10), wayToSendFewer(spec), "source")
	case items > 0:
		n := items
		if items <= task.MaxListBytes {
			n, _ = spec.JSONSize() // the rest of the spec could be encoded
		}
		if n > task.MaxListBytes {
			const format = "the job has %d KiB with its items, but the limit is %d KiB. It is counted as JSON, which adds 3 bytes to each item, " +
				"and up to 5 to a character such as & or <"
			c.reportLimit(fmt.Sprintf(format, (n+1023)>>10, task.MaxListBytes>>10), splitTheList+", or use shorter items", "source")
		}
	}
}

// textOf returns the total size of the scripts, arguments and variables of all stages, and that of their items.
func textOf(spec *task.Spec) (text, items int) {
	size := func(list []string) (n int) {
		for _, t := range list {
			n += len(t)
		}
		return n
	}
	for i := range spec.Stages {
		s := &spec.Stages[i]
		text, items = text+len(s.Run)+size(s.Command)+size(s.EnvFiles), items+size(s.Items)
		for _, kv := range s.Env {
			text += len(kv.Name) + len(kv.Value)
		}
	}
	return text, items
}

func (c *checker) schedule(spec *task.Spec, now time.Time) {
	if spec.Schedule == nil {
		return
	}
	for _, f := range schedule.Check(spec.Schedule, now) {
		c.report(f.Message, f.Suggestion, f.Path)
	}
	if spec.Follows() == spec.Name && spec.Name != "" {
		c.report("schedule.after makes a circle: "+names.Quote(spec.Name)+" would run after itself", "name another job; to repeat this one, write  every: 5m", "schedule.after")
	}
	if spec.IdempotencyKey != "" {
		c.report("idempotency_key and schedule cannot be used together: each run has a key of its own, made of its name and due time",
			"remove it; to skip work that was done before, use shard_key", "idempotency_key", "schedule")
	}
}
