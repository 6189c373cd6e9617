//go:build e2e && linux

package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"mime/multipart"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// The leases of the jobs are short, so that many faults outlast them. The guard still has more than a second to spare.
const shortestChaosLease, longestChaosLease = 4 * time.Second, 5 * time.Second

const burstShards = 300

// A long list has few but long lines, so that it costs few processes. It needs about 7 s on the slowest link.
const listLines, listLineBytes = 24, 15_000

// chaosJob is a job before it is submitted.
type chaosJob struct {
	keys  string            // of its job file, apart from those that all jobs have
	env   string            // more variables
	files map[string][]byte // sent with it
	want  map[string]task.Sum
}

// newChaosJob returns a random job of a kind. PROGRAM in its keys stands for the command.
func newChaosJob(work chaostest.Work, dice *rand.Rand) chaosJob {
	j := chaosJob{want: map[string]task.Sum{}}
	switch work {
	case chaostest.Steps:
		shards := 1 + dice.IntN(3)
		j.env = fmt.Sprintf("STEPS: '%d'", 4+dice.IntN(12))
		j.keys = fmt.Sprintf("stages:\n- {name: first, shards: %d, PROGRAM}\n- {name: second, needs: [first], PROGRAM}", shards)
		for i := range shards {
			j.want[fmt.Sprint("shard", i)] = chaostest.SumOf(nil)
		}
	case chaostest.Moving:
		// The slow machine changes, or the leader would learn to avoid it. per_machine spreads the shards, so that it gets one.
		const shards = 4
		j.env = fmt.Sprintf("STEPS: '6', SLOW: %c", 'a'+dice.IntN(shards))
		j.keys = fmt.Sprintf("on_slow: move\nstages:\n- {name: moving, shards: %d, per_machine: 1, PROGRAM}", shards)
		for i := range shards {
			j.want[fmt.Sprint("shard", i)] = chaostest.SumOf(nil)
		}
	case chaostest.Appending: // per_machine spreads the shards, so that a fault of any machine meets one
		const shards = 4
		steps := 6 + dice.Int64N(8)
		j.env = fmt.Sprintf("STEPS: '%d'", steps)
		j.keys = fmt.Sprintf("shards: %d\nper_machine: 1\ncheckpoint_files: [%s]\nresults: ['out/*']\nPROGRAM", shards, chaostest.RowsFile)
		var rows []byte
		for n := range steps {
			rows = append(rows, chaostest.Row(n+1)...)
		}
		for i := range shards {
			j.want[fmt.Sprint("out/", i)] = chaostest.SumOf(rows)
		}
	case chaostest.Files:
		noise := func(size int) []byte {
			data := make([]byte, size)
			_, _ = rand.NewChaCha8([32]byte{byte(dice.Uint32()), byte(dice.Uint32()), byte(dice.Uint32())}).Read(data) // never fails
			return data
		}
		// A key of many parts is too large for the job itself, so it travels through the stores, which sync its files as a group.
		parts, size := 1, 1+dice.IntN(1000)
		if dice.IntN(2) == 0 {
			parts, size = 2*filestore.MaxSyncs, task.MaxFilesBytes/filestore.MaxSyncs
		}
		key := noise(parts * size)
		j.files = map[string][]byte{}
		for i := range parts {
			j.files[fmt.Sprintf("key/%02d", i)] = key[i*size:][:size]
		}
		// In two of three jobs, the results of the first stage are meant to cross the firewall.
		const inside, outside = "prefer: [node=" + chaostest.FirewalledMachine + "]", "require: [node!=" + chaostest.FirewalledMachine + "]"
		places := harness.AnyOf(dice, [2]string{}, [2]string{inside, outside}, [2]string{outside, inside})
		j.keys = fmt.Sprintf("files: [key]\nstages:\n- {name: first, shards: {files: ['in/*']}, results: ['mid/*'], placement: {%s}, PROGRAM}\n"+
			"- {name: second, shards: {from: first}, results: ['out/*'], placement: {%s}, PROGRAM}", places[0], places[1])
		for i := range 1 + dice.IntN(3) {
			input := noise(dice.IntN(harness.AnyOf(dice, 1<<10, 1<<20)))
			j.files[fmt.Sprint("in/", i)], j.want[fmt.Sprint("out/", i)] = input, chaostest.SumOf(chaostest.Mix(chaostest.Mix(input, key), key))
		}
	case chaostest.Batches:
		var items []string
		for i := range 4 + dice.IntN(8) {
			item := fmt.Sprint("item", i)
			items, j.want["out/"+item] = append(items, item), chaostest.SumOf([]byte(item))
		}
		j.keys = fmt.Sprintf("shards: {items: [%s], size: %d}\nresults: ['out/*']\nPROGRAM", strings.Join(items, ", "), 3+dice.IntN(6))
	case chaostest.Closing: // per_machine spreads the shards, so that a fault of any machine meets one
		const shards = 4
		size := harness.AnyOf(dice, 1, 2)
		var items []string
		for i := range shards * size {
			item := fmt.Sprint("item", i)
			items = append(items, item)
			j.want["out/"+item] = chaostest.SumOf([]byte(item))
		}
		list := "items: [" + strings.Join(items, ", ") + "]"
		if size > 1 {
			list += fmt.Sprint(", size: ", size)
		}
		j.keys = fmt.Sprintf("shards: {%s}\nper_machine: 1\nresults: ['out/*']\nPROGRAM", list)
	case chaostest.Burst:
		j.keys = fmt.Sprintf("shards: %d\nPROGRAM", burstShards)
		for i := range burstShards {
			j.want[fmt.Sprint("shard", i)] = chaostest.SumOf(nil)
		}
	case chaostest.List:
		var list []byte
		for i := range listLines {
			line := bytes.Repeat(fmt.Appendf(nil, "%010d", dice.Uint32()), listLineBytes/10)
			list = append(append(list, line...), '\n')
			j.want[fmt.Sprint("shard", i)] = chaostest.SumOf([]byte(chaostest.SumOf(line))) // the output of a shard is the checksum of its line
		}
		j.keys, j.files = "shards: {lines: list.txt}\nPROGRAM", map[string][]byte{"list.txt": list}
	case chaostest.Hungry: // per_machine spreads the shards, so that each machine gets some
		j.keys = "shards: 8\nper_machine: 1\nPROGRAM"
	case chaostest.Picky:
		j.keys = "shards: 30\nper_machine: 3\nPROGRAM"
	case chaostest.Cards:
		j.keys = fmt.Sprintf("shards: 5\nresources: {gpu: %g}\nPROGRAM", 1.0/chaostest.ShardsPerCard)
	case chaostest.Backup:
		j.keys = fmt.Sprintf("stop_grace: 1s\nstages:\n- {name: %[1]s, PROGRAM}\n- {name: %[2]s, needs: [%[1]s], PROGRAM}\n- {name: %[3]s, needs: [%[2]s], PROGRAM}\n"+
			"- {name: %[4]s, needs: [%[3]s], when: always, undoes: %[1]s, PROGRAM}",
			chaostest.PreparingStage, chaostest.CopyingStage, chaostest.VerifyingStage, chaostest.CleanupStage)
	case chaostest.Tended:
		j.keys = fmt.Sprintf("shards: %d\ntimeout: %s\nstop_grace: %s\nresults: ['out/*']\nPROGRAM", chaostest.TendedShards, chaostest.FirstTimeout, chaostest.TendedGrace)
		for shard := range chaostest.TendedShards {
			name := fmt.Sprint("out/", shard)
			if shard != chaostest.HopelessShard {
				j.want[name] = chaostest.SumOf([]byte(name))
			}
		}
	case chaostest.Scheduled:
		j.keys = fmt.Sprintf("schedule: {every: %s, overlap: allow, missed: all}\nPROGRAM", chaostest.Period)
	case chaostest.Follower:
		j.keys = fmt.Sprintf("schedule: {after: %s}\nPROGRAM", chaostest.Cards)
	}
	return j
}

// submit submits a random job of a kind through any machine, also one with a fault. It sometimes repeats the request after its answer.
// It returns "" for a schedule, or if the run is stuck.
func (r *chaosRun) submit(work chaostest.Work, dice *rand.Rand) task.JobID {
	j, request := newChaosJob(work, dice), fmt.Sprintf("r%x", dice.Uint64())
	file := fmt.Sprintf("name: %s\nlabels: {%s: %s}\nenv: {LEDGER: %q, %s}\nlease: {ttl: %s, heartbeat: 1s}\n"+
		"retry: {attempts: 100, lease_losses: 100, initial: 1s, max: 2s}\n%s\n", work, chaostest.RequestLabel, request, r.Ledger.Path, j.env,
		harness.AnyOf(dice, shortestChaosLease, longestChaosLease), strings.ReplaceAll(j.keys, "PROGRAM", fmt.Sprintf("command: [%q]", r.programs.work)))
	call, doors := harness.Request{Method: "POST", Path: "jobs", ContentType: "application/yaml", ID: request, Body: []byte(file)}, r.computers
	if j.files != nil {
		call.ContentType, call.Body = postedForm(file, j.files)
		doors = slices.Delete(slices.Clone(doors), r.plan.Replaced, r.plan.Replaced+1) // posted files may have only one copy for a minute
	}
	s := chaostest.Submit{Request: request, Want: j.want}
	for range harness.AnyOf(dice, 1, 1, 2) {
		var reply apitype.SubmitReply
		if json.Unmarshal(r.insist(func() *computer { return harness.AnyOf(dice, doors...) }, call), &reply) != nil || reply.Schedule != "" {
			return ""
		}
		s.Answers = append(s.Answers, reply.ID)
	}
	r.record(func(h *chaostest.History) { h.Submits = append(h.Submits, s) })
	return s.Answers[0]
}

// postedForm returns the body of a request that submits a job with files. Writing to a buffer cannot fail.
func postedForm(job string, files map[string][]byte) (contentType string, body []byte) {
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	_ = form.WriteField("job", job)
	for name, content := range files {
		part, _ := form.CreateFormFile("file", name)
		_, _ = part.Write(content)
	}
	_ = form.Close()
	return form.FormDataContentType(), b.Bytes()
}

// keepSubmitting submits jobs of a kind, about one in each period, until storm is done. It leaves some out while three are unfinished, so
// that a busy machine gets no backlog.
func (r *chaosRun) keepSubmitting(storm context.Context, work chaostest.Work, period time.Duration, seed uint64) {
	dice := rand.New(rand.NewPCG(seed, uint64(period)))
	var requests sync.WaitGroup
	defer requests.Wait()
	for open := make(chan struct{}, 2); storm.Err() == nil; {
		own := rand.New(rand.NewPCG(dice.Uint64(), 0))
		unfinished := slices.DeleteFunc(slices.Clone(r.latest().Jobs), func(j apitype.JobView) bool { return j.Name != string(work) || j.State.Final() })
		if len(unfinished) < 3 && len(open) < cap(open) {
			open <- struct{}{}
			requests.Go(func() {
				defer func() { <-open }()
				if work == chaostest.Tended {
					r.tend(own)
					return
				}
				job := r.submit(work, own)
				if work == chaostest.Backup && job != "" {
					r.cancelAndRetry(job, own)
				}
			})
		}
		select {
		case <-storm.Done():
		case <-time.After(period/2 + time.Duration(dice.Int64N(int64(period)))):
		}
	}
}
