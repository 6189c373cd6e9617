package web

import (
	"errors"
	"fmt"
	"net/url"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
)

// clusterData is the data of the cluster page: fault tolerance, pairing requests, clients and tokens.
type clusterData struct {
	Trouble  *headline // replaces the word "healthy"
	Survives []failure
	Waiting  []apitype.PairingView
	Asked    *apitype.PairingView // the machine or person whose pairing code was just typed
	Clients  []apitype.ClientView
	Tokens   []apitype.TokenView
}

// failure is a possible loss of machines, and whether the cluster would survive it.
type failure struct {
	OK   bool
	When string
}

func cluster(v *visit) any { return loadCluster(v) }

func loadCluster(v *visit) clusterData {
	d := clusterData{Trouble: troubleOf(v.Status), Survives: failures(v.Status)}
	if !v.Admin() || v.Status.Name == "" {
		return d
	}
	d.Waiting = v.get(apitype.ListPairings).Items
	if errors.Is(v.err, task.ErrNoLeader) {
		v.err = nil // only the leader knows the waiting machines, but the rest of the page works without it
	}
	d.Clients = v.get(apitype.ListClients).Items
	d.Tokens = v.get(apitype.ListTokens).Items
	return d
}

// failures lists whether the cluster survives the loss of each single voter, and of several at once.
func failures(s *apitype.ClusterView) (out []failure) {
	voters, _ := partition(s.Nodes, func(n apitype.NodeView) bool { return n.Role == "leader" || n.Role == "voter" })
	_, present := partition(voters, func(n apitype.NodeView) bool { return n.Away() })
	behind, _ := partition(present, func(n apitype.NodeView) bool { return n.BehindEntries > 0 })
	spare := len(present) - len(behind) - (len(voters)/2 + 1)
	for _, n := range voters {
		if n.Away() {
			out = append(out, failure{spare >= 0, "while " + n.Name + " does not answer"})
		} else if n.BehindEntries > 0 {
			out = append(out, failure{spare >= 0, "while " + n.Name + " is not up to date"})
		} else {
			out = append(out, failure{spare >= 1 && len(n.Connects) == 0, "if " + n.Name + " fails"})
		}
	}
	if s.Survives > 0 && len(voters) > 0 {
		out = append(out, failure{false, fmt.Sprintf("if %d of these machines fail at once", s.Survives+1)})
	}
	return out
}

// checkCode loads the cluster page with the machine or person whose pairing code the user has typed.
func checkCode(v *visit) any {
	d := loadCluster(v)
	d.Asked = new(v.send(apitype.FindPairing.With(apitype.PairCodeBody{Code: v.r.PostForm.Get("code")}), ""))
	return d
}

func machines(v *visit) any {
	v.loadHistory()
	return roster.ProblemsFirst(v.get(apitype.ListNodes).Items)
}

type machineData struct {
	Node   apitype.NodeView
	Tasks  []apitype.TaskRow
	Events []namedEvent
	Stored apitype.StorageView
}

func oneMachine(v *visit) any {
	node := v.get(apitype.GetNode.At(v.r.PathValue("node")))
	leases := v.get(apitype.ListLeases.At(node.ID)).Items
	v.Title = node.Name
	v.loadHistory()
	stored, _ := v.try(apitype.GetStorage.At(node.ID))
	return machineData{node, apitype.TaskRows(leases, maxItem), v.events(url.Values{"node": {string(node.ID)}, "tail": {"15"}}), stored}
}

// checkMachine runs the checks of "lanjobs doctor" on a machine.
func checkMachine(v *visit) any {
	v.Title = "Check"
	list := v.send(apitype.RunDoctor.With(apitype.DoctorBody{Nodes: []task.NodeID{task.NodeID(v.r.PathValue("node"))}}), "")
	return list.Items
}
