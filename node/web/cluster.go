package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"lanjobs/task"
	"lanjobs/transport"
)

// clusterData is who belongs to the cluster, and who may use it.
type clusterData struct {
	Survives []failure
	Waiting  []transport.PairingView
	Asked    *transport.PairingView // who has the code that was just typed
	Clients  []transport.ClientView
	Tokens   []transport.TokenView
}

// failure is a possible loss of machines, and whether the cluster would survive it.
type failure struct {
	OK   bool
	When string
}

func cluster(ctx context.Context, v *visit) (string, any, error) {
	d := clusterData{Survives: failures(&v.status)}
	if v.who.Role != "admin" || v.status.Name == "" {
		return "Cluster", d, nil
	}
	waiting, err := get[task.List[transport.PairingView]](ctx, v, "/v1/pairings", nil)
	if err != nil && !errors.Is(err, task.ErrNoLeader) { // only the leader knows who waits
		return "", nil, err
	}
	clients, err := get[task.List[transport.ClientView]](ctx, v, "/v1/clients", nil)
	if err != nil {
		return "", nil, err
	}
	tokens, err := get[task.List[transport.TokenView]](ctx, v, "/v1/tokens", nil)
	d.Waiting, d.Clients, d.Tokens = waiting.Items, clients.Items, tokens.Items
	return "Cluster", d, err
}

// failures lists whether the cluster survives the loss of each single voter, and of several at once.
func failures(s *task.ClusterView) (out []failure) {
	voters := slices.DeleteFunc(slices.Clone(s.Nodes), func(n task.NodeView) bool { return n.Role != "leader" && n.Role != "voter" })
	if len(voters) == 0 {
		return nil
	}
	present := 0
	for _, n := range voters {
		if answers(&n) {
			present++
		}
	}
	majority := len(voters)/2 + 1
	for _, n := range voters {
		switch {
		case !answers(&n):
			out = append(out, failure{present >= majority, "while " + n.Name + " does not answer"})
		default:
			out = append(out, failure{present-1 >= majority, "if " + n.Name + " fails"})
		}
	}
	if s.Survives > 0 {
		out = append(out, failure{false, fmt.Sprintf("if %d of these machines fail at once", s.Survives+1)})
	}
	return out
}

func answers(n *task.NodeView) bool { return n.State != "silent" && n.State != "asleep" }

// checkCode shows who has a code that the person has typed.
func (s *Site) checkCode(w http.ResponseWriter, r *http.Request) {
	if !s.readForm(w, r) {
		return
	}
	v, err := s.visit(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	d := clusterData{Survives: failures(&v.status), Asked: &transport.PairingView{}}
	if err := s.api.Post(r.Context(), "/v1/pairings", task.RequestID(r.PostForm.Get("request")), transport.PairCodeBody{Code: r.PostForm.Get("code")}, d.Asked); err != nil {
		s.fail(w, r, err)
		return
	}
	s.render(w, http.StatusOK, "cluster", &frame{Title: "Cluster", Menu: "Cluster", Status: &v.status, Who: v.who, Now: v.now, Theme: theme(r), Here: "/cluster", Data: d})
}
