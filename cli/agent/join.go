package agent

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/access"
	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/node/joining"
	"lanjobs/node/local"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

func joinCommand() *command.Command {
	return &command.Command{
		Name: "join", Operands: "[PEER]", Max: 1, Short: "make this machine a member of a cluster",
		Takes: command.TakesNode | command.TakesOutput | command.TakesYes,
		Long: `PEER is the name or address of any member, with :PORT if it is not the default. Without PEER, join searches the local network.
This machine shows a code, which somebody types on a member: lanjobs approve CODE. A token from "lanjobs token create" needs no
approval. Other users can see --token in the list of processes, so prefer --token-file. With -o json, the code is printed first,
as a separate PairingCode object.`,
		Flags: append([]command.Flag{
			{Name: "token-file", Usage: "read the token from `FILE`, - = standard input"},
			{Name: "token", Usage: "the `TOKEN` itself"},
			{Name: "node-name", Usage: "`NAME` of this machine (default: its host name)"},
			{Name: "listen", Usage: "`ADDR[:PORT]` of the cluster port here"},
			{Name: "worker", Value: false, Usage: "only run jobs, never vote"},
			{Name: "label", Value: []string(nil), Usage: "label this machine `KEY=VALUE` (saved; \"\" removes all labels)"},
			{Name: "foreground", Value: false, Usage: "run the node in the foreground"},
			{Name: "replace", Value: false, Usage: "move the data of the node here aside, even of another cluster"},
		}, ruleFlags()...),
		Run: runJoin,
	}
}

// joinPatience is how long a new member may take until it is ready.
const joinPatience = 60 * time.Second

func runJoin(ctx context.Context, c *command.Call) error {
	if len(c.Args) > 0 { // before anything is done
		if _, err := access.PeerAddress(c.Path, c.Args[0]); err != nil {
			return err
		}
	}
	listen, err := listenAddress(c.Path, c.Flags.String("listen"))
	if err != nil {
		return err
	}
	token, err := access.ReadToken(ctx, c)
	if err != nil {
		return err
	}
	f := host.ServeFlags{Listen: listen, Name: c.Flags.String("node-name"), Labels: c.Flags.StringSlice("label"), Rules: givenRules(c)}
	cfg, err := c.Host.Config(f)
	if err != nil {
		return err
	}
	leaveOld, err := makeRoom(ctx, c, append(c.Args, "MACHINE")[0])
	if err != nil {
		return err
	}
	warnRoot(c, f.Rules)
	peer, err := findPeer(ctx, c, cfg, token)
	if err != nil {
		return err
	}
	enter := func(ctx context.Context) (string, error) {
		return c.Host.Nodes.Join(ctx, cfg, peer, token, c.Flags.Bool("worker"))
	}
	if token == "" {
		a, err := joinByCode(ctx, c, cfg, peer)
		if err != nil {
			return err
		}
		enter = a.Join
	}
	if err := leaveOld(ctx); err != nil {
		return err
	}
	cluster, err := enter(ctx)
	if err != nil {
		return err
	}
	if c.Flags.Bool("foreground") {
		c.Screen.Say("✓ joined \"%s\" as %s", cluster, cfg.Name)
		return serveNode(ctx, c, cfg)
	}
	if _, err := c.Host.Start(ctx, f); err != nil {
		return err
	}
	v, err := untilMember(ctx, c)
	if err != nil {
		return err
	}
	if !c.Flags.Bool("worker") {
		v = untilRole(ctx, c, v)
	}
	c.Host.ReportStart(v)
	return c.Screen.Done(v, []string{cluster}, "✓ joined \"%s\" as %s", cluster, joinedAs(v, cfg.Name, c.Flags.Bool("worker")))
}

// makeRoom checks whether this machine already has a node. It returns a function that makes that node leave, which is called only after
// this machine was admitted. The join itself moves the data of a stopped node aside.
func makeRoom(ctx context.Context, c *command.Call, peer string) (leaveOld func(context.Context) error, err error) {
	replace := c.Flags.Bool("replace")
	cl, v, err := c.Reach.ConnectHere(ctx)
	if errors.Is(err, transport.ErrNoNode) {
		if err := c.Reach.NoSecondNode(); err != nil {
			return nil, err
		}
		cluster, exists := reach.NodeIn(c.Reach.DataDir())
		switch {
		case !exists || replace:
			return func(context.Context) error { return nil }, nil
		case cluster != "":
			return nil, alreadyUsed(cluster, 0, peer)
		}
		return nil, &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("a node that does not run has its data in %s.", c.Reach.DataDir()),
			Hint: fmt.Sprintf("start it: lanjobs restart · or move its data aside: lanjobs join %s --replace", peer), Cause: task.ErrConflict}
	}
	if err != nil {
		return nil, err
	}
	todo := unfinished(v.Jobs)
	if !replace && (v.Name != "" || todo > 0) {
		return nil, alreadyUsed(v.Name, todo, peer)
	}
	return func(ctx context.Context) error {
		c.Screen.Say("The node here stops, and its data is moved aside.")
		return leaveCluster(ctx, c, cl, replace)
	}, nil
}

func unfinished(jobs []task.JobView) int {
	n := 0
	for _, j := range jobs {
		if !j.State.Final() {
			n++
		}
	}
	return n
}

func alreadyUsed(cluster string, todo int, peer string) error {
	e := &exit.Error{Code: exit.Conflict, Cause: task.ErrConflict}
	jobs := ""
	if todo > 0 {
		jobs = " (" + task.Count(todo, "unfinished job") + ")"
	}
	if cluster == "" {
		e.Detail = "this machine's own node has work to do" + jobs + "."
		e.Hint = "wait for it: lanjobs ls · or move its data aside: lanjobs join " + peer + " --replace"
		return e
	}
	e.Detail = fmt.Sprintf("this machine belongs to %q%s. lanjobs leave, or move its data aside: lanjobs join %s --replace", cluster, jobs, peer)
	return e
}

// untilMember waits until the cluster reports this machine as ready.
func untilMember(ctx context.Context, c *command.Call) (v *task.ClusterView, err error) {
	cl := c.Reach.Prober(c.Reach.DataDir())
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("this machine was admitted, but is not ready after %s.", joinPatience),
		Hint: "The node keeps trying. See: lanjobs status", Cause: task.ErrNoLeader}
	err = reach.Poll(ctx, c.Clock, 200*time.Millisecond, joinPatience, late, func() (bool, error) {
		v = &task.ClusterView{}
		if err := cl.Get(ctx, "/v1/status", nil, v); err != nil {
			if exit.Code(err) == exit.Unreachable {
				err = nil
			}
			return false, c.Reach.Explain(err)
		}
		return v.Health != "no_leader" && reach.Self(v).State == "ready", nil
	})
	return v, err
}

// seatPatience is how long join waits until the leader has decided whether this machine votes.
const seatPatience = 4 * time.Second

// untilRole waits until a new member has its role. It joins as a worker, then keeps a copy of the ledger, and votes if more voters are
// wanted.
func untilRole(ctx context.Context, c *command.Call, v *task.ClusterView) *task.ClusterView {
	cl := c.Reach.Prober(c.Reach.DataDir())
	_ = reach.Poll(ctx, c.Clock, 200*time.Millisecond, seatPatience, nil, func() (bool, error) {
		if fresh := cl.Status(ctx); fresh != nil {
			v = fresh
		}
		return hasRole(v), nil
	})
	return v
}

// hasRole reports whether the role of this machine is final for now.
func hasRole(v *task.ClusterView) bool {
	role := reach.Self(v).Role
	return role == "voter" || role == "leader" || role == "standby" && (v.Voters >= 3 || len(v.Nodes) < 3)
}

// joinedAs describes the role of this machine. worker: it was told to stay a worker.
func joinedAs(v *task.ClusterView, name string, worker bool) string {
	n := reach.Self(v)
	if n.Name == "" {
		return name
	}
	text := n.Name + ", " + n.Role
	switch {
	case n.Role == "worker" && !worker:
		text += " for now, may become a voter"
	case n.Role == "standby":
		text += ", may become a voter"
	}
	if v.Sentence != "" {
		text += " (" + v.Sentence + ")"
	}
	return text
}

func joinByCode(ctx context.Context, c *command.Call, cfg local.Config, peer string) (joining.Admission, error) {
	talk := joining.Talk{Say: func(text string) { c.Screen.Say("%s", text) }}
	talk.Show = access.ShowCode(c, peer, "This machine is not a member. On any member type:")
	a, err := c.Host.Nodes.Pair(ctx, cfg, peer, c.Flags.Bool("worker"), talk)
	if err != nil {
		return a, err
	}
	c.Screen.Say("✓ approved by %s", access.Person(a.By))
	return a, nil
}

type foundView struct {
	Cluster string `json:"cluster"`
	CA      string `json:"ca"` // beginning of the authority's fingerprint
	Node    string `json:"node"`
	Version string `json:"version"`
	Address string `json:"address"`
}

// findPeer returns the address of the member to join: the one that was named, or one that answers on the local network.
func findPeer(ctx context.Context, c *command.Call, cfg local.Config, token string) (string, error) {
	if len(c.Args) > 0 {
		return access.PeerAddress(c.Path, c.Args[0])
	}
	c.Screen.Say("Looking for clusters on the local network …")
	found, err := c.Host.Nodes.Find(ctx, cfg)
	if err != nil {
		return "", err
	}
	if token != "" { // it says which cluster is meant
		t, err := identity.ParseJoinToken(token)
		if err != nil {
			return "", err
		}
		for _, f := range found {
			if t.Prefix() == f.Announcement.CA {
				c.Screen.Say("Found %s at %s.", f.Node, f.Addr)
				return f.Addr, nil
			}
		}
		return "", &exit.Error{Code: exit.Unreachable, Cause: task.ErrNoLeader, Hint: nameOne(),
			Detail: fmt.Sprintf("no member of this token's cluster answers on the local network (%s of others).", task.Count(len(found), "member"))}
	}
	return chooseCluster(ctx, c, found)
}

// nameOne is the advice if no member answers.
func nameOne() string {
	return "Name a member: lanjobs join MACHINE. It may be in another network, or a firewall keeps UDP " + host.DefaultPort + " out."
}

// chooseCluster asks whether to join the only cluster that was found. If there are several, it lists them.
func chooseCluster(ctx context.Context, c *command.Call, found []discovery.Found) (string, error) {
	if len(found) == 0 {
		return "", &exit.Error{Code: exit.Unreachable, Detail: "no cluster answers on the local network.", Hint: nameOne() + " To start one here: lanjobs init", Cause: task.ErrNoLeader}
	}
	one := found[0].CA == found[len(found)-1].CA // they are sorted
	if !one || !c.Opt.Yes && !c.Input.TTY {
		if err := showFound(c, found); err != nil {
			return "", err
		}
		return "", c.Usage("say which one, for example: lanjobs join %s", found[0].Addr)
	}
	if !c.Opt.Yes && !c.Screen.ForPrograms() {
		if err := showFound(c, found); err != nil {
			return "", err
		}
	}
	if err := c.Confirm(ctx, fmt.Sprintf("Join %q by %s (%s)?", found[0].Cluster, found[0].Node, found[0].Addr)); err != nil {
		return "", err
	}
	return found[0].Addr, nil
}

func showFound(c *command.Call, found []discovery.Found) error {
	a := screen.Answer{Table: screen.Table{Head: []string{"CLUSTER", "CA", "MEMBER", "ADDRESS", "VERSION"}}}
	views := make([]foundView, len(found))
	for i, f := range found {
		views[i] = foundView{Cluster: f.Cluster, CA: grouped(f.CA), Node: f.Node, Version: f.Version, Address: f.Addr}
		a.Names = append(a.Names, f.Addr)
		a.Table.Rows = append(a.Table.Rows, screen.Cells(f.Cluster, grouped(f.CA), f.Node, f.Addr, f.Version))
	}
	a.Value = screen.List("ClusterList", 0, views)
	return c.Screen.Show(a)
}

// grouped writes the beginning of a fingerprint as init does: 3F9A-7C21.
func grouped(hex string) string {
	if len(hex) < 8 {
		return strings.ToUpper(hex)
	}
	return strings.ToUpper(hex[:4] + "-" + hex[4:8])
}
