package nodeadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

const defaultCluster = "home"

func initCommand() *command.Command {
	return &command.Command{
		Name: "init", Operands: "[NAME]", Max: 1, Short: "create a cluster with this machine", Takes: command.TakesNode | command.TakesOutput,
		Long: `NAME is the name of the cluster, "` + defaultCluster + `" if none is given.
Makes the cluster's certificate authority and opens one port, TCP and UDP. A node that runs "this machine only" keeps
its jobs. From now on machines may ask to join, and are admitted when you enter the code that they show: "lanjobs approve CODE"`,
		Flags: append([]command.Flag{
			{Name: "name", Usage: "`NAME` of the cluster (the same as lanjobs init NAME)"},
			nameFlag,
			listenFlag,
			slotsFlag,
			foregroundFlag,
		}, ruleFlags...),
		Run: runInit,
	}
}

func runInit(ctx context.Context, c *command.Call) error {
	cfg, err := nodeConfig(c)
	if err != nil {
		return err
	}
	if c.Reach.Cluster != "" && c.Reach.Cluster != c.Machine.Getenv("LANJOBS_CLUSTER") {
		return c.Usage("--cluster names an existing cluster. To name the new one: --name %s", c.Reach.Cluster)
	}
	named := append(c.Args, c.Flags.String("name"))
	if len(named) == 2 && named[1] != "" {
		return c.Usage("you gave two cluster names, %q and --name %q: choose one.", named[0], named[1])
	}
	name := cmp.Or(named[0], defaultCluster)
	if name != names.Clean(name) {
		return c.Usage("%q is not a valid cluster name: use a-z, 0-9 and -, for example %q.", name, names.Clean(name))
	}
	v, err := c.UseLocalNode(ctx)
	switch {
	case err == nil && v.Name != "":
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("this machine is a member of %q already.", v.Name),
			Hint: "To see the cluster: " + paste.Command("lanjobs status") + "   To leave it: " + paste.Command("lanjobs leave")}
	case err == nil:
		return initRunning(ctx, c, name, cfg.Listen)
	case !errors.Is(err, transport.ErrNoNode):
		return err
	}
	if err := c.Host.NoSecondNode(ctx); err != nil {
		return err
	}
	self, err := identity.Load(c.Reach.DataDir())
	isMember := err == nil && self.Cluster.Name != "" && !self.Legacy() // a node of version 0.0.1 cannot start, and Create says what to do
	if isMember {
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("this machine already belongs to %q, but its node is not running.", self.Cluster.Name),
			Hint: "To start it: " + c.Reach.WithDataDir(paste.Command("lanjobs restart"))}
	}
	if err := mayCreateNode(c); err != nil {
		return err
	}
	warnRoot(c, cfg.Rules)
	view, err := c.Host.Nodes.Create(cfg, name) // if a stopped node already exists, its jobs are kept
	if err != nil {
		return err
	}
	return startNode(ctx, c, cfg, func() error { return reportCluster(c, view, stateAfterStart(ctx, c), cfg.Listen) })
}

// initRunning turns the running node into the first member of a cluster. Its jobs stay.
func initRunning(ctx context.Context, c *command.Call, name, listen string) error {
	if c.Flags.Bool("foreground") {
		return c.Usage("--foreground cannot be used, because a node already runs in the background.")
	}
	if c.Flags.IsSet("node-name") {
		return c.Usage("--node-name cannot be used, because the running node already has a name.")
	}
	if args := append(forward(c, slotsFlag), forward(c, ruleFlags...)...); len(args) > 0 {
		return c.Usage("the node is already running, and %s can only be set when it starts, as in: %s", args[0], paste.Command("lanjobs restart %s", args))
	}
	view, err := c.API.Write(ctx, apitype.InitCluster.With(apitype.InitBody{Cluster: name, Listen: listen}))
	if err != nil {
		return err
	}
	// Wait until the node has restarted, so that the next command does not reach the old node. The cluster exists even if this times out.
	err = poll(ctx, c, restartTimeout, errNotBack, func(cl *client.Client) (bool, error) {
		v := cl.Status(ctx)
		return v != nil && v.Name == name && v.Leader != "", nil
	})
	state := clusterReady
	if err != nil {
		state = clusterCreated
		c.Report.Note("lanjobs: %v. To see its state: %s", errNotBack, paste.Command("lanjobs doctor"))
	}
	if c.Machine.GOOS == "darwin" {
		if process, err := c.API.Try(ctx, apitype.GetProcess); err != nil || !process.Service {
			c.Host.WarnOfMac()
		}
	}
	return reportCluster(c, view, state, listen)
}

// restartTimeout is how long init waits for the node to restart as a member of its new cluster.
const restartTimeout = 30 * time.Second

var errNotBack = errors.New("the node is not back from its restart yet")

// clusterState is what init says of its new cluster.
type clusterState string

const (
	clusterReady   clusterState = "is ready"
	clusterCreated clusterState = "was created" // its node is still starting
)

// stateAfterStart returns the state of a cluster whose node this command starts.
func stateAfterStart(ctx context.Context, c *command.Call) clusterState {
	v := c.Reach.Prober(c.Reach.DataDir()).Status(ctx)
	if v != nil && v.Starting {
		return clusterCreated
	}
	return clusterReady
}

func reportCluster(c *command.Call, v *apitype.InitView, state clusterState, listen string) error {
	authority := "SHA256 " + v.Fingerprint
	if c.Screen.CalmOut() {
		authority = v.Fingerprint[:min(len(v.Fingerprint), len("3F9A-7C21"))] // as much as join shows
	}
	return c.Screen.Done(v, []string{v.Cluster}, `Cluster "%s" %s on %s (TCP and UDP port %s).  CA %s
To add a machine that lacks lanjobs: %s
On one that has it: %s`, v.Cluster, state, v.Node, host.PortOf(listen), authority,
		paste.Command("lanjobs token create --install"), paste.Command("lanjobs join %s", joinWord(v)))
}

// joinWord returns the operand for `lanjobs join` on the next machine: this machine's address, or else its node name.
func joinWord(v *apitype.InitView) string {
	if len(v.Addresses) == 0 {
		return v.Node
	}
	if a, err := netip.ParseAddrPort(v.Addresses[0]); err == nil && a.Port() == transport.DefaultPort {
		return a.Addr().String()
	}
	return v.Addresses[0]
}

// listenAddress converts ADDR, ADDR:PORT, :PORT or PORT to ADDR:PORT. It returns "" for "", so that the node uses its saved or default
// address.
func listenAddress(path, s string) (string, error) {
	if s == "" {
		return "", nil
	}
	host, port := s, host.DefaultPort
	if n, err := strconv.Atoi(s); err == nil {
		host, port = "", strconv.Itoa(n)
	} else if h, p, err := net.SplitHostPort(s); err == nil {
		host, port = h, p
	}
	host = strings.Trim(host, "[]")
	if _, err := netip.ParseAddr(host); host != "" && err != nil {
		return "", exit.Usage(path, "--listen %q: write an IP address of this machine, ADDR:PORT or :PORT.", s)
	}
	if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return "", exit.Usage(path, "--listen %q: the port is a number from 1 to 65535.", s)
	}
	return net.JoinHostPort(cmp.Or(host, "::"), port), nil
}
