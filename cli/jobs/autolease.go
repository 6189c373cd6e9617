package jobs

import (
	"context"
	"encoding/json"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/task"
)

// useAutoLease gives a command typed after "--" the lease of "ttl: auto". It leaves the job as it is if some machine is too old for that, or
// if no other machine could take the work over: a short lease would then only stop the task in a gap of the network.
func useAutoLease(ctx context.Context, c *command.Call, spec *task.Spec) {
	if !c.Dash || c.Flags.Bool("local") || c.Flags.String("on") != "" || slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return st.Broadcast }) {
		return
	}
	auto := *spec
	auto.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec { st.Lease = task.AutoLease(); return st })
	if v, err := c.RecentStatus(ctx); err != nil || v.Level < auto.Newest().Level || len(v.Nodes) < 2 {
		return // the submit reports that no node answers
	}
	var file map[string]json.RawMessage // lanjobs show --file prints the job file
	if json.Unmarshal([]byte(spec.Source), &file) == nil {
		file["lease"] = json.RawMessage(`{"ttl":"auto"}`)
		source, _ := json.Marshal(file) // cannot fail: all values are JSON
		auto.Source = string(source)
	}
	*spec = auto
}
