package why

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/size"
	"lanjobs/task/text/typo"
	"lanjobs/task/text/wording"
)

// machine explains why one machine does not run a shard.
type machine struct {
	node   *fsm.Node
	name   string
	kind   plan.Kind
	why    string   // the reason, worded to follow the machine's name: "is full (2/2)"
	fix    string   // what the user can do about the reason, often a command
	remedy remedy   // what kind of fix it is, if the machine lacks a label
	nearly []string // the machine's labels that nearly match a requirement: "has gpu=yes"

	isFullOfSchedule bool // why names the schedule that holds the most slots
}

// remedy says how a user can make a machine meet a requirement.
type remedy uint8

const (
	remedyOther     remedy = iota
	remedyLabel            // give the machine a label
	remedyWriteNode        // write require: [node=NAME] instead of require: [NAME]
)

// kindQuiet marks a machine that has free slots but has not asked for work for a while. It has probably stopped, because a healthy machine
// would ask at once.
const kindQuiet plan.Kind = "quiet"

// kindStopped marks a machine that is silent because its node was stopped.
const kindStopped plan.Kind = "stopped"

// kindOnlyFrozen marks a frozen machine that gets the shard all the same, when it next runs.
const kindOnlyFrozen plan.Kind = "only_frozen"

// Frozen describes a machine that is stopped again and again without notice.
const Frozen = "frozen most of the time"

// takes reports whether a machine takes a shard now, or when it next asks for work.
func (m machine) takes() bool {
	return m.kind == "" || m.kind == plan.KindAsked || m.kind == plan.KindOther
}

// able reports whether a machine can run the shard, now or as soon as it has a free slot.
func (m machine) able() bool {
	switch m.kind {
	case plan.KindRequire, plan.KindRefuses, plan.KindNoGPU, plan.KindTooSmall,
		plan.KindUnborn, plan.KindSilent, kindStopped, plan.KindAsleep, plan.KindUnstable, plan.KindDisk, plan.KindDraining,
		plan.KindLacks, plan.KindSetup, plan.KindOnlyFailed, plan.KindFailureStreak, plan.KindFrozen:
		return false
	}
	return true
}

// comesLast reports whether a machine could take a shard, but leaves it to others that have capacity.
func (m machine) comesLast() bool { return m.kind == plan.KindLeads || m.kind == plan.KindBattery }

func anyAble(ms []machine) bool { return slices.ContainsFunc(ms, machine.able) }

// machinesFor explains for each machine why it does not run the shards of a stage.
func (e *Explainer) machinesFor(queue string, spec *task.StageSpec) []machine {
	key := fmt.Sprint(queue, requirements(spec.Require), ";", requirements(spec.Prefer), plan.NeedsKey(spec), spec.Image, shell.WrittenFor(spec), spec.Resources, spec.Broadcast)
	out, known := e.fits[key]
	if !known {
		out = e.describe(plan.Fits(e.plan, queue, spec), queue, spec, nil)
		e.fits[key] = out
	}
	return out
}

// describe converts the planner's reasons why machines do not take a shard into sentences. next is as in explainWaking.
func (e *Explainer) describe(reasons []plan.Reason, queue string, spec *task.StageSpec, next *fsm.Shard) []machine {
	out := make([]machine, len(reasons))
	first := "" // the name of a machine that is preferred over the leader and over those on battery
	for i := range reasons {
		out[i] = e.machine(&reasons[i], queue, spec)
		e.explainWaking(&out[i], spec, next)
		if out[i].takes() && first == "" {
			first = out[i].name
		}
	}
	goesFirst := cmp.Or(first, "another machine") + " gets work first"
	for i := range reasons {
		switch out[i].kind {
		case plan.KindLeads:
			out[i].why = "is the leader, so " + goesFirst
		case plan.KindBattery:
			out[i].why, out[i].fix = "is on battery, so "+goesFirst, "plug it in, or name it in placement.prefer"
		}
	}
	return out
}

func (e *Explainer) machine(r *plan.Reason, queue string, spec *task.StageSpec) machine {
	n := e.Nodes.Get(r.Node)
	m := machine{node: n, name: n.Name(), kind: r.Kind}
	if m.able() && n.Online && e.members.Silent(n) { // an unreachable machine stays recorded as online while the cluster has no leader
		m.kind = plan.KindSilent
	}
	ago, heard := e.members.Heard(r.Node)
	frozen := e.isFrozen(n)
	switch {
	case n.Stopped() && (m.able() || m.kind == plan.KindSilent):
		m.kind = kindStopped
	case frozen && m.kind == plan.KindAsked:
		m.kind = kindOnlyFrozen
	case frozen: // its silence is explained
	case m.kind == plan.KindAsked && heard && ago >= plan.QuietAfter:
		m.kind = kindQuiet
	case m.able() && e.absent(n):
		m.kind = plan.KindSilent
	}
	slots := fmt.Sprintf("(%d/%d)", r.Held, r.Slots)
	switch m.kind {
	case "":
		m.why = "has room " + slots + ": takes it next"
	case plan.KindAsked:
		m.why = "has room " + slots + " and is about to ask for work"
	case plan.KindOther:
		m.why = "has room " + slots + ", but another machine gets work first"
	case kindQuiet:
		m.why = fmt.Sprintf("does not ask for work (last contact %s ago): after %s it loses its tasks", duration.Long(ago.Seconds()), duration.Long(plan.RegistrationTTL.Seconds()))
		m.fix = "start or wake it"
	case plan.KindFrozen:
		m.why, m.fix = "is "+Frozen+", so other machines get its work", "wake it"
	case kindOnlyFrozen:
		m.why, m.fix = "is "+Frozen+": it takes the task when it next runs", "wake it"
	case plan.KindRequire:
		e.lacksLabel(&m, spec.Require)
	case plan.KindRefuses:
		m.why, m.fix = "refuses queue "+queue, "to accept all queues, run: "+paste.Command(`lanjobs restart --refuse-queue=`)+" on "+m.name
	case plan.KindTooSmall:
		m.why, m.fix = tooSmall(&r.Short)
	case plan.KindResources:
		m.why, m.fix = tooLittle(&r.Short), "wait, or ask for less in the job file's resources"
		switch {
		case r.Short.Booked == 0:
		case r.Keeps:
			m.why += "; it keeps what becomes free for this job"
		default:
			m.why += "; smaller tasks may start there first"
		}
	case plan.KindNoGPU:
		m.why, m.fix = lacksCards(n, spec.Resources)
	case plan.KindGPUBusy:
		m.why = e.cardsBusy(n, spec.Resources)
	case plan.KindGPUKept:
		m.why, m.fix = e.keeps("its GPU", r.KeptFor)
	case plan.KindKept:
		m.why, m.fix = e.keeps("room", r.KeptFor)
	case plan.KindPerMachine:
		q := e.Queues.Get(queue)
		m.why, m.fix = fmt.Sprintf("is at the limit of queue %s (%d per machine)", q.Name, q.PerMachine), paste.Command("lanjobs queue set %s --per-machine N", q.Name)
	case plan.KindStageLimit:
		m.why = fmt.Sprintf("is at the limit of the stage (per_machine: %d)", spec.PerMachine)
	case plan.KindUnborn:
		m.why, m.fix = "was admitted but has not started yet", "start lanjobs on it"
	case plan.KindSilent:
		m.why, m.fix = "is silent"+e.SilentFor(n), "wake or start it"
	case kindStopped:
		m.why, m.fix = "was stopped", "start lanjobs on it"
	case plan.KindAsleep:
		m.why, m.fix = "is asleep for "+duration.Long(e.members.Ago(n.Since).Seconds()), "wake it: "+paste.Command("lanjobs node wake %s", m.name)
	case plan.KindUnstable:
		m.why, m.fix = fmt.Sprintf("crashed %d times in a row and gets no new work", n.CrashesInARow()), paste.Command("lanjobs node clear %s", m.name)
	case plan.KindDisk:
		disk := e.plan.Nodes[r.Node].Load.Disk
		m.why, m.fix = "cannot start anything: its disk "+disk.String(), disk.Fix()
	case plan.KindDraining:
		m.why, m.fix = "is draining", paste.Command("lanjobs node resume %s", m.name)
	case plan.KindYields:
		m.why, m.fix = Yields(n), "to let it work now: "+paste.Command("lanjobs node resume %s", m.name)
	case plan.KindUnheard:
		m.why = "has not contacted the new leader yet"
	case plan.KindLacks:
		m.why, m.fix = explainLack(r.Lack, m.name)
		if r.Shell != "" {
			m.why, m.fix = "has no "+r.Shell+", for which the script is written", "install "+r.Shell+" and run "+paste.Command("lanjobs restart")+" there, or set the key shell"
		}
	case plan.KindSetup:
		m.why, m.fix = failedSetup(r.Setup, spec), setupFix(spec)
	case plan.KindOnlyFailed:
		m.why, m.fix = fmt.Sprintf("has only failed in this stage (%s), so other machines get its tasks", wording.Count(r.Failed, "attempt")), onlyFailedFix(m.name)
	case plan.KindFailureStreak:
		m.why, m.fix = failedInARow(r.Failed)+", so other machines get the next ones", failureStreakFix(m.name)
	case plan.KindProbation:
		m.why = "keeps failing in this stage, so it runs one task at a time until one succeeds"
	case plan.KindOverloaded:
		m.why, m.fix = "runs fewer of these tasks at once after a failure: "+paste.Stored(r.Lack.Message), lackFix(r.Lack.What, m.name)
	case plan.KindMemory:
		m.why, m.fix = fmt.Sprintf("has no memory for another task of about %d MiB", r.NeedMB), "wait, or state the need in resources.memory"
	case plan.KindSlower:
		m.why = e.slower(r.Slower)
	case plan.KindPinned:
		m.why = "has its own task of the broadcast; this task is for " + e.Nodes.NameOf(r.Owner)
	case plan.KindFailed:
		m.why = "has failed this task before, so the task waits for another machine"
	case plan.KindBelongs:
		m.why = fmt.Sprintf("is not chosen: the balance rule %s gives the task to %s", e.Queues.Get(queue).Balance, e.Nodes.NameOf(r.Owner))
	case plan.KindFull:
		m.why, m.fix = explainFull(r, spec, m.name)
		m.isFullOfSchedule = r.Share.Schedule != ""
	case plan.KindShare:
		m.why, m.fix = explainShare(r)
	}
	return m
}

// keeps explains that a machine keeps something for another job.
func (e *Explainer) keeps(what string, id task.JobID) (why, fix string) {
	j := e.Jobs.Get(id)
	if j == nil {
		return "keeps " + what + " for another job, whose turn is next", ""
	}
	return fmt.Sprintf("keeps %s for job %s (%s), whose turn is next", what, j.ID, j.Spec.Name),
		fmt.Sprintf("wait, or let that job go last: %s", paste.Command("lanjobs priority %s 0", j.ID))
}

// SilentFor returns a text such as " for 4m, asleep?" if this member knows how long a machine has been silent.
func (e *Explainer) SilentFor(n *fsm.Node) (text string) {
	if ago, heard := e.members.Heard(n.Info.ID); heard {
		text = " for " + duration.Long(ago.Seconds())
	} else if n.Since > 0 && !n.Online {
		ago := max(e.members.Ago(n.Since), e.Unheard[n.Info.ID]) // a machine is marked offline a minute after its last contact
		text = " for " + duration.Long(ago.Seconds())
	}
	if n.Laptop() {
		text += ", asleep?"
	}
	return text
}

// lacksLabel explains which requirements a machine does not meet, and suggests a fix.
func (e *Explainer) lacksLabel(m *machine, require []task.Requirement) {
	info := m.node.Labelled()
	lacking := task.Unmatched(require, &info)
	m.why = "does not meet " + requirements(lacking)
	m.fix, m.remedy = labelCommand(m.name, lacking)
	if name := wantedNode(lacking); name != "" && !e.isMember(name) {
		m.why = m.why + ", and no machine is called " + name
		m.fix = "list the machines: " + paste.Command("lanjobs node ls")
		m.remedy = remedyOther
	}
	if name := e.nodeAsLabel(lacking); name != "" {
		m.fix, m.remedy = "write require: [node="+name+"]", remedyWriteNode
	}
	if onlyVariables(lacking) {
		m.why = "has no machine variable " + requirements(lacking)
	}
	m.nearly = nearly(lacking, &info)
	if len(m.nearly) > 0 {
		m.why += " (" + strings.Join(m.nearly, ", ") + ")"
	} else if !onlyVariables(lacking) && m.remedy == remedyLabel { // the machine may be suitable and only lack the label
		m.fix = "if it does: " + m.fix
	}
}

// isVariable reports whether a requirement asks for a machine variable.
func isVariable(r task.Requirement) bool {
	return r.Op == task.OpExists && strings.HasPrefix(r.Label, task.VarLabel)
}

func onlyVariables(rs []task.Requirement) bool {
	return !slices.ContainsFunc(rs, func(r task.Requirement) bool { return !isVariable(r) })
}

func tooSmall(s *plan.Shortage) (why, fix string) {
	free, fix := "", "ask for less in the job file's resources, or add a bigger machine"
	if s.Resource == "disk" {
		free, fix = " free", "free disk space on the machine, or ask for less in the job file's resources"
	} else if s.Need <= s.Whole {
		fix = "ask for less in the job file's resources, or let the machine offer more. Type there: " + paste.Command("lanjobs restart --reserve 0")
	}
	return fmt.Sprintf("is too small: the task asks for %s %s, and the machine offers %s (of %s%s, %d %% stays free)",
		s.Resource, amount(s, s.Need), amount(s, s.Give), amount(s, s.Whole), free, s.Reserve), fix
}

func tooLittle(s *plan.Shortage) string {
	text := fmt.Sprintf("has too little %s left: the task asks for %s, and the machine offers %s", s.Resource, amount(s, s.Need), amount(s, s.Give))
	if s.Booked > 0 {
		text += "; jobs have reserved " + amount(s, s.Booked)
	}
	if s.Taken > s.Booked {
		text += "; other programs use " + amount(s, s.Taken-s.Booked)
	}
	return text
}

// amount formats an amount of a resource, such as "1.5" CPUs, "512 MiB" or "8 GiB".
func amount(s *plan.Shortage, n int) string {
	if s.Resource != "cpu" {
		return size.MiB(n, size.Fine)
	}
	if n >= 1000 { // round to hundredths
		n = (n + 5) / 10 * 10
	}
	return strconv.FormatFloat(float64(n)/1000, 'f', -1, 64)
}

func requirements(rs []task.Requirement) string {
	return strings.Join(task.Map(rs, task.Requirement.String), ", ")
}

// wantedNode returns NAME if the requirements include node=NAME, and otherwise "".
func wantedNode(rs []task.Requirement) string {
	for _, r := range rs {
		if r.Label == "node" && r.Op == task.OpEqual {
			return r.Values[0]
		}
	}
	return ""
}

// nodeAsLabel detects the mistake of writing require: [NAME] instead of require: [node=NAME]. It returns the machine's name, or "".
func (e *Explainer) nodeAsLabel(lacking []task.Requirement) string {
	for _, r := range lacking {
		has := func(n *fsm.Node) bool { info := n.Labelled(); _, ok := info.Label(r.Label); return ok }
		if r.Op == task.OpExists && e.isMember(r.Label) && !slices.ContainsFunc(e.Nodes.Members(), has) {
			return r.Label
		}
	}
	return ""
}

func (e *Explainer) isMember(name string) bool {
	return slices.ContainsFunc(e.Nodes.Members(), func(n *fsm.Node) bool { return n.Info.Name == name })
}

// labelCommand returns the command that would make a machine meet the requirements, or "" if no command can.
func labelCommand(name string, lacking []task.Requirement) (string, remedy) {
	words := []string{"lanjobs", "node", "label", name}
	for _, r := range lacking {
		switch {
		case strings.HasPrefix(r.Label, task.UserLabel): // only the machine itself sets these labels
			return paste.Command("lanjobs restart --allow-user %s", strings.TrimPrefix(r.Label, task.UserLabel)) + " on " + name, remedyOther
		case task.AutomaticLabel(r.Label) || r.Op == task.OpNotEqual:
			return "", remedyOther
		case isVariable(r):
			words = append(words, r.Label+"=PATH")
		case r.Op == task.OpExists:
			words = append(words, r.Label+"=true")
		default:
			words = append(words, r.Label+"="+r.Values[0])
		}
	}
	return paste.Words(words...), remedyLabel
}

// nearly lists a machine's labels that almost meet a requirement: those with a different value, or with a similar name.
func nearly(lacking []task.Requirement, info *task.NodeInfo) []string {
	var names, out []string
	for _, kv := range info.Labels {
		names = append(names, kv.Name)
	}
	for _, r := range lacking {
		label := r.Label
		if _, has := info.Label(label); !has {
			label = typo.Nearest(names, label)
		}
		if value, has := info.Label(label); has && r.Label != "node" {
			out = append(out, "has "+label+"="+value)
		}
	}
	return out
}

// maxNamed is how many machines one sentence names.
const maxNamed = 3

// obstacles explains why no machine takes a stage's shards, as in "nas is full (2/2), pc-win is draining". It lists busy machines first,
// then machines that need the user's attention, and then those that come last.
func obstacles(ms []machine, spec *task.StageSpec) string {
	ms, none := withCards(ms, spec.Resources)
	if none != "" {
		return none
	}
	require := spec.Require
	rank := func(m machine) int {
		switch {
		case m.comesLast():
			return 2
		case !m.able():
			return 1
		}
		return 0
	}
	slices.SortStableFunc(ms, func(a, b machine) int { return cmp.Compare(rank(a), rank(b)) })
	var names []string
	var nearly, others remarks
	for _, m := range ms {
		names = append(names, m.name)
		if m.kind != plan.KindRequire {
			others.add(m.name, m.why)
		}
		for _, n := range m.nearly {
			nearly.add(m.name, n)
		}
	}
	wanted, text := requirements(require), others.join(", ")
	switch {
	case len(ms) == 0:
		return "the cluster has no members"
	case len(others) == 0: // no machine meets the requirements
		text = "none matches require: [" + wanted + "]"
		if onlyVariables(require) {
			text = "none has the machine variable " + wanted + " (" + ms[0].fix + ")"
		}
		if ms[0].remedy == remedyWriteNode {
			text += " (" + ms[0].fix + ")"
		} else if len(nearly) > 0 {
			text += " (" + nearly.join(", ") + ")"
		} else if near := typo.Nearest(names, wantedNode(require)); near != "" {
			text += fmt.Sprintf(" (did you mean node=%s?)", near)
		}
		return text
	case !slices.ContainsFunc(ms, func(m machine) bool { return m.kind == plan.KindRequire }):
		return text
	case len(require) == 1 && wantedNode(require) != "":
		return "node=" + text
	}
	return wanted + ": " + text
}

// noShell returns an explanation if no suitable machine has the shell that a stage needs. Otherwise it returns "".
func (e *Explainer) noShell(spec *task.StageSpec, ms []machine) string {
	shell := spec.AsksShell()
	if shell == "" || !anyAble(ms) {
		return ""
	}
	var have remarks
	for _, m := range ms {
		if m.able() {
			if slices.Contains(m.node.Info.Shells, shell) {
				return ""
			}
			have.add(m.name, "has "+cmp.Or(strings.Join(m.node.Info.Shells, ", "), "none"))
		}
	}
	return fmt.Sprintf("none has the shell %s: %s", shell, have.join("; "))
}

// remarks groups machines by the text that describes them, so that each text is shown only once.
type remarks []remark

type remark struct {
	text  string
	names []string
}

func (rs *remarks) add(name, text string) {
	for i := range *rs {
		if r := &(*rs)[i]; r.text == text {
			r.names = append(r.names, name)
			return
		}
	}
	*rs = append(*rs, remark{text, []string{name}})
}

// join returns a text such as "nas is full (2/2) (likewise mini-1, pc-win), mini-2 is draining".
func (rs remarks) join(separator string) string {
	var texts []string
	for _, r := range rs {
		text := r.names[0] + " " + r.text
		if others := r.names[1:]; len(others) > 0 {
			text += " (likewise " + wording.FirstFew(others, maxNamed, ", ") + ")"
		}
		texts = append(texts, text)
	}
	return wording.FirstFew(texts, maxNamed, separator)
}
