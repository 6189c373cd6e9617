package validate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/names"
)

const (
	minExitCode  = -1 << 31 // Windows has negative exit codes, and codes above 255
	maxExitCode  = 1<<31 - 1
	maxRetries   = 1000
	minHeartbeat = 100 * task.Millis(1)
)

// Shells are the values of shell in a job file.
var Shells = []string{"auto", "sh", "bash", "zsh", "pwsh", "cmd", "python3"}

func (c *checker) stageSpec(s *task.StageSpec) {
	c.work(s)
	c.environment(s)
	c.user(s.User)
	c.shards(s)
	c.placement(s)
	c.resources(s.Resources)
	if s.When != task.WhenSuccess && s.When != task.WhenFailure && s.When != task.WhenAlways {
		c.report(fmt.Sprintf("when %s is not known", names.Quote(string(s.When))), "one of success, failure, always", "when")
	} else if s.When == task.WhenFailure && len(s.Needs) == 0 {
		c.report("when: failure has no effect without needs, because no stage before it can fail", "", "when", "needs")
	}
	c.length("timeout", s.Timeout, 0, duration.Max)
	c.patience("stall_timeout", s.StallTimeout)
	if mb := s.KeepOutputMB; mb != 0 && (mb < task.MaxLogBytes>>20 || mb > task.MaxKeepOutputMB) {
		c.report(fmt.Sprintf("keep_output must be from %dMi to %dMi", task.MaxLogBytes>>20, task.MaxKeepOutputMB), "for more, let the task write a file, and name it in results", "keep_output")
	}
	if s.PerMachine < 0 || s.PerMachine > task.MaxSlots {
		c.report(fmt.Sprintf("per_machine %d is outside the range 0 to %d", s.PerMachine, task.MaxSlots), "0 = as many as fit", "per_machine")
	}
	if !s.OnYield.Known() {
		c.report(fmt.Sprintf("on_yield %s is not known", names.Quote(string(s.OnYield))), "one of release, freeze, finish; leave it out for auto", "on_yield")
	}
	if !s.OnStop.Known() {
		c.report(fmt.Sprintf("on_stop %s is not known", names.Quote(string(s.OnStop))), "one of auto, rerun, trust, fail", "on_stop")
	}
	if !s.OnOOM.Known() {
		c.report(fmt.Sprintf("on_oom %s is not known", names.Quote(string(s.OnOOM))), "one of fail, continue", "on_oom")
	}
	if s.OnSlow != "" && s.OnSlow != task.OnSlowKeep && s.OnSlow != task.OnSlowMove {
		c.report(fmt.Sprintf("on_slow %s is not known", names.Quote(string(s.OnSlow))), "one of keep, move", "on_slow")
	}
	hasItem := len(s.Items) > 0 || s.ShardsFrom != ""
	hasOneFileEach := hasItem && s.Size <= 0 && len(s.Columns) == 0
	if s.ItemIsStdin && !hasOneFileEach {
		c.report("stdin: item needs one file for each task", "write shards: {files: [GLOB]}, without size", "stdin")
	}
	switch s.OnSleep {
	case "", task.OnSleepRelease, task.OnSleepKeep, task.OnSleepFinish:
	default:
		c.report(fmt.Sprintf("on_sleep %s is not known", names.Quote(string(s.OnSleep))), "one of release, keep, finish", "on_sleep")
	}
	c.leaveRunning(s)
	c.startsOnce(s)
	c.lease(s.Lease)
	c.retry(s.Retry)
}

func (c *checker) user(name string) {
	switch {
	case name == "":
	case len(task.UserLabel+name) > task.MaxNameLength || !names.ValidLabel(task.UserLabel+name):
		c.report(fmt.Sprintf("user %s is not a valid user name", names.Quote(name)), "letters, digits and - _ . only", "user")
	}
}

func (c *checker) work(s *task.StageSpec) {
	switch {
	case s.Run != "" && len(s.Command) > 0:
		c.report("run and command cannot be used together", "", "command", "run")
	case len(s.Command) > 0:
		switch program := s.Command[0]; {
		case program == "":
			c.report("command has no program", "", "command[0]")
		case strings.ContainsAny(program, "\t\n\r\a\b\f\v"):
			c.report(fmt.Sprintf("the program %s has a tab or another control character in its name", names.Quote(program)), `in double quotes \t is a tab; write 'C:\temp\run.exe' in single quotes`, "command[0]")
		}
		if s.Shell != "" && s.Setup == "" {
			c.report("shell has no effect on command, which runs without a shell", "", "shell")
		}
	case strings.TrimSpace(s.Run) == "":
		c.report("nothing to run: give one of run and command", "as in run: ./a.sh", "run", "command")
	default:
		if !slices.Contains(Shells, s.Shell) {
			c.report(fmt.Sprintf("shell %s is not known", names.Quote(s.Shell)), names.DidYouMean(Shells, s.Shell), "shell")
		}
		if bad := names.Unfit(s.Run); bad != "" {
			c.report("run "+bad, "", "run")
		}
	}
	for i, a := range s.Command {
		c.argument("command", i, a)
	}
	if _, err := shell.Preview(s); err != nil {
		c.report(err.Error(), "", "command")
	}
}

// argument checks one command argument or shard item. It must be fast, because a job may have a million items.
func (c *checker) argument(field string, i int, v string) {
	at := func() string { return fmt.Sprintf("%s[%d]", field, i) }
	if bad := names.Unfit(v); bad != "" {
		c.report(at()+" "+bad, "", at())
	} else if len(v) > task.MaxArgument {
		c.report(fmt.Sprintf("%s is longer than %d bytes, the limit of Linux", at(), task.MaxArgument), "put it into a file", at())
	}
}

func (c *checker) environment(s *task.StageSpec) {
	seen := map[string]bool{}
	for _, kv := range s.Env {
		field := "env." + kv.Name
		if bad := BadVariable(kv.Name, kv.Value); bad != "" {
			c.report("env "+bad, "", field)
		}
		if seen[kv.Name] {
			c.report(fmt.Sprintf("env %s appears twice", names.Quote(kv.Name)), "", field)
		}
		seen[kv.Name] = true
	}
	for i, p := range s.EnvFiles {
		c.path("env_files", p, fmt.Sprintf("env_files[%d]", i))
	}
	if s.Workdir != "" {
		c.path("workdir", s.Workdir, "workdir")
	}
}

// BadVariable returns why a variable cannot be passed to a program, or "".
func BadVariable(name, value string) string {
	switch {
	case name == "":
		return "has a variable without a name"
	case strings.Contains(name, "="):
		return fmt.Sprintf("%s: the name of an environment variable cannot contain =", names.Quote(name))
	case names.Unfit(name) != "" || names.HasControl(name, false):
		return fmt.Sprintf("%s: the name of an environment variable cannot contain control characters", names.Quote(name))
	case strings.EqualFold(name, "LANJOBS"), len(name) > 7 && strings.EqualFold(name[:8], "LANJOBS_") && !strings.HasPrefix(name, task.AlertVar):
		return fmt.Sprintf("%s: LANJOBS and LANJOBS_… are set by lanjobs itself", names.Quote(name))
	case names.Unfit(value) != "":
		return fmt.Sprintf("%s %s", names.Quote(name), names.Unfit(value))
	case len(name)+1+len(value) > task.MaxArgument:
		return fmt.Sprintf("%s is longer than %d bytes, the limit of Linux", names.Quote(name), task.MaxArgument)
	}
	return ""
}

// MachineLabel returns a *task.Problem if a user may not set a label on a machine, or if no job file could require it.
func MachineLabel(kv task.KV) error {
	if task.AutomaticLabel(kv.Name) {
		return task.NewProblem(task.ErrInvalid, "label "+names.Quote(kv.Name)+" is set by lanjobs itself", "")
	}
	if name, ok := strings.CutPrefix(kv.Name, task.VarLabel); ok {
		if bad := BadMachineVariable(name, kv.Value); bad != "" {
			return task.NewProblem(task.ErrInvalid, "machine variable "+bad, "for example env.MEDIA=/mnt/media")
		}
		return nil
	}
	text := kv.Name
	if kv.Value != "" {
		text += "=" + kv.Value
	}
	r, ok := ParseRequirement(text)
	hasSameName := ok && r.Label == kv.Name
	hasSameValue := kv.Value == "" || r.Op == task.OpEqual && slices.Contains(r.Values, kv.Value)
	if !hasSameName || !hasSameValue {
		return task.NewProblem(task.ErrInvalid, "label "+names.Quote(text)+" "+names.WhyInvalid(text),
			"a label's name may contain letters, digits and - _ . /; its value must not start or end with a space, or contain = ! < > ( ) ,")
	}
	return nil
}

// BadMachineVariable returns why a label env.NAME cannot be set, or "". Its value may be any text.
func BadMachineVariable(name, value string) string {
	if !names.ValidVariable(name) || !names.ValidLabel(task.VarLabel+name) {
		return names.Quote(name) + ": use a short name of letters, digits and _ that does not begin with a digit"
	}
	return BadVariable(name, value)
}

// path checks a path on the machine that runs the job. It must be absolute or begin with a variable.
func (c *checker) path(what, v, field string) {
	hint := "write the full path; ~ and relative paths differ from machine to machine"
	switch bad := names.Unfit(v); {
	case bad != "":
		c.report(what+" "+bad, "", field)
	case names.HasControl(v, false) && !strings.HasPrefix(v, "/"):
		c.report(fmt.Sprintf("%s %s has a tab or another control character", what, names.Quote(v)), `in double quotes \t is a tab; write 'C:\temp' in single quotes`, field)
	case len(v) > 4096:
		c.report(what+" is longer than 4096 bytes", "", field)
	case !names.IsAbsolute(v) && !strings.HasPrefix(v, "${"):
		c.report(fmt.Sprintf("%s %s is not an absolute path", what, names.Quote(v)), hint, field)
	}
}

// lease checks a stage's lease settings. The heartbeat and the time to stop a task may each be at most a third of the lease, so
// that there is time to retry a failed renewal and then to stop the task before the lease expires.
func (c *checker) lease(t task.LeaseTerms) {
	c.length("lease.ttl", t.TTL, task.MinTTL, task.MaxTTL)
	third := t.TTL / 3
	hint := fmt.Sprintf("at most %s, or a longer lease.ttl", duration.Format(third))
	switch {
	case t.Heartbeat < minHeartbeat:
		c.report(fmt.Sprintf("lease.heartbeat %s is less than %s", duration.Format(t.Heartbeat), duration.Format(minHeartbeat)), "", "lease.heartbeat", "lease.ttl")
	case t.Heartbeat > third:
		c.report(fmt.Sprintf("lease.heartbeat %s is more than a third of lease.ttl %s", duration.Format(t.Heartbeat), duration.Format(t.TTL)), hint, "lease.heartbeat", "lease.ttl")
	}
	switch {
	case t.StopGrace < 0:
		c.length("stop_grace", t.StopGrace, 0, third)
	case t.StopGrace > third:
		c.report(fmt.Sprintf("stop_grace %s is more than a third of lease.ttl %s", duration.Format(t.StopGrace), duration.Format(t.TTL)), hint, "stop_grace", "lease.ttl")
	}
	c.between("lease.max_renew_failures", t.MaxRenewFailures, 0, maxRetries)
}

func (c *checker) retry(p task.RetryPolicy) {
	c.between("retry.attempts", p.Attempts, 1, maxRetries)
	c.between("retry.lease_losses", p.LeaseLosses, 1, maxRetries)
	c.between("retry.jitter", p.JitterPct, 0, 100)
	c.length("retry.initial", p.Initial, 0, duration.Max)
	c.length("retry.max", p.Max, 0, duration.Max)
	if p.Max < p.Initial {
		c.report(fmt.Sprintf("retry.max %s is less than retry.initial %s", duration.Format(p.Max), duration.Format(p.Initial)),
			"write max: "+duration.Format(p.Initial)+" or more", "retry.max", "retry.initial")
	}
	if !(p.Factor >= 1 && p.Factor <= 100) { // negated, so that NaN is refused too
		c.report(fmt.Sprintf("retry.factor %v is outside the range 1 to 100", p.Factor), "", "retry.factor")
	}
	c.exitCodes(p.ExitCodes)
}

func (c *checker) exitCodes(rules task.ExitCodes) {
	if len(rules) > 256 {
		c.report("exit_codes has more than 256 entries", "write ranges, as in 100-125: ok", "exit_codes")
		return
	}
	for i, r := range rules {
		name := strconv.Itoa(r.From)
		if r.To != r.From {
			name += "-" + strconv.Itoa(r.To)
		}
		at := "exit_codes." + name
		switch {
		case !slices.Contains(task.ExitMeanings, r.Means):
			c.report(fmt.Sprintf("exit_codes: %s has the unknown meaning %s", name, names.Quote(string(r.Means))), "use ok, retry, elsewhere, later, fail or missing", at)
		case r.From < minExitCode || r.To < r.From || r.To > maxExitCode:
			c.report(fmt.Sprintf("exit_codes: %s is neither an exit code nor a range of them", name), "", at)
		case i > 0 && r.From <= rules[i-1].To:
			c.report(fmt.Sprintf("exit_codes: %d has two meanings", r.From), "remove one of them", at)
		case r.From == task.DataError && r.To == r.From && r.Means != task.ExitFail:
			c.report("exit_codes: 65 always means fail, because lanjobs uses it for tasks with invalid outputs", "let the program end with another code", at)
		}
	}
}

// graph checks the names of the stages and their dependencies: each needed stage must exist, and there must be no cycle.
func (c *checker) graph(stages []task.StageSpec) {
	index := map[string]int{}
	for i, s := range stages {
		c.stage = i
		c.stageName(s.Name)
		if j, ok := index[s.Name]; ok {
			c.report(fmt.Sprintf("stage name %s is given twice", names.Quote(s.Name)), "the other one is stage "+strconv.Itoa(j+1), "name")
			continue
		}
		index[s.Name] = i
	}
	const fresh, open, done = 0, 1, 2
	state := make([]int, len(stages))
	var path []int
	var visit func(i int)
	visit = func(i int) {
		if n := len(stages[i].Needs); n > task.MaxStages {
			c.stage, state[i] = i, done
			c.report(fmt.Sprintf("needs lists %d stages, but the limit is %d", n, task.MaxStages), "", "needs")
			return
		}
		state[i] = open
		path = append(path, i)
		for n, need := range stages[i].Needs {
			j, ok := index[need]
			c.stage = i
			field := fmt.Sprintf("needs[%d]", n)
			switch {
			case !ok:
				c.report(fmt.Sprintf("needs %s, but there is no such stage", names.Quote(need)), names.DidYouMean(stageNames(stages), need), field)
			case slices.Contains(stages[i].Needs[:n], need):
				c.report(fmt.Sprintf("needs %s twice", names.Quote(need)), "", field)
			case state[j] == open:
				c.report("stages need each other in a cycle: "+cycle(stages, path[slices.Index(path, j):]), "remove one of these dependencies from needs", field)
			case state[j] == fresh:
				visit(j)
			}
		}
		path = path[:len(path)-1]
		state[i] = done
	}
	for i := range stages {
		if state[i] == fresh {
			visit(i)
		}
	}
	c.stage = -1
}

func cycle(stages []task.StageSpec, path []int) string {
	var b strings.Builder
	for _, i := range path {
		b.WriteString(stages[i].Name + " needs ")
	}
	return b.String() + stages[path[0]].Name
}

func stageNames(stages []task.StageSpec) []string {
	var out []string
	for _, s := range stages {
		out = append(out, s.Name)
	}
	return out
}
