package web

import (
	"net/http"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const machineYielded = "You left the machine to its owner for 2 hours."

// yieldQuestion is the page that asks before a machine with tasks is left to its owner.
type yieldQuestion struct {
	Node  apitype.NodeView
	Tasks []apitype.LeaseView
}

// Fate says what a task can expect.
func (yieldQuestion) Fate(l apitype.LeaseView) string {
	switch {
	case l.State != task.ShardRunning.String():
		return "has not started, and waits for a machine again"
	case l.IfYielded == task.OnYieldRelease:
		return "is stopped, and loses the work that it has not saved"
	case l.IfYielded == task.OnYieldFreeze:
		return "is frozen, and goes on afterwards"
	case l.IfYielded == task.OnYieldFinish:
		return "runs on until it ends"
	}
	return "may be stopped or frozen" // the leader is older
}

func (v *visit) yieldQuestion() yieldQuestion {
	node := v.get(apitype.GetNode.At(v.r.PathValue("node")))
	return yieldQuestion{Node: node, Tasks: v.get(apitype.ListLeases.At(node.ID)).Items}
}

func askToYield(v *visit) any {
	q := v.yieldQuestion()
	if v.err == nil && !v.Operator() {
		v.err = task.NewProblem(task.ErrNotAllowed, "Only an operator or admin can leave a machine to its owner.", "")
	}
	v.Title = "Leave " + q.Node.Name + " to its owner?"
	return q
}

// yieldMachine leaves a machine to its owner. If the machine has tasks, it asks first.
func yieldMachine(v *visit) {
	if !v.query.Has("asked") && len(v.yieldQuestion().Tasks) > 0 {
		http.Redirect(v.w, v.r, v.r.URL.EscapedPath(), http.StatusSeeOther)
		return
	}
	v.send(apitype.YieldNode.At(v.r.PathValue("node")).With(apitype.YieldBody{ForSeconds: new((2 * time.Hour).Seconds())}), "")
	v.backWith(confirmation{Text: machineYielded, Item: v.item()})
}
