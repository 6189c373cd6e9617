package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

var roles = []string{"viewer", "operator", "admin"}

func loginCommand() *command.Command {
	return &command.Command{
		Name: "login", Operands: "[PEER]", Max: 1, Short: "use a cluster from a machine that is not a member",
		Takes: command.TakesNode | command.TakesOutput,
		Long: `PEER is any member: a host name or an address, with :PORT if it is not the usual one. The command shows a code, which somebody types
on a member: "lanjobs approve CODE". With a token of "lanjobs token create --role operator" no code is needed. Viewers can read. Operators
can also submit and change jobs, schedules and queues, and drain machines. Admins can do everything. If no node runs on this machine,
commands then use that cluster. Without PEER it lists your logins. The owner of the local node, or root, can give another user of this
machine a login with --grant.`,
		Flags: []command.Flag{
			{Name: "token-file", Usage: "read the token from `FILE`, or from standard input if it is -"},
			{Name: "token", Usage: "log in with `TOKEN`; other users can see it in the list of processes"},
			{Name: "role", Choices: roles, Usage: "ask for `ROLE`: viewer, operator, admin (default: viewer, or the token's role)"},
			{Name: "grant", Usage: "give local `USER` access to the local node, without a token"},
			{Name: "pem", Usage: "save the login in `DIR` for curl, Python or Prometheus, and print how to use it"},
		},
		Run: runLogin,
	}
}

func logoutCommand() *command.Command {
	return &command.Command{
		Name: "logout", Short: "delete a login, here and in the cluster", Takes: command.TakesNode,
		Long: `Revokes the login in the cluster and deletes its key from this machine. If you have several logins, choose one with --cluster.`,
		Run:  runLogout,
	}
}

func runLogin(ctx context.Context, c *command.Call) error {
	role := c.Flags.String("role")
	if len(c.Args) == 0 {
		if c.Flags.String("grant") != "" {
			return c.Usage("PEER is missing: %s", paste.Command("lanjobs login localhost --grant %s", c.Flags.String("grant")))
		}
		return listLogins(c)
	}
	peer, err := PeerAddress(c.Path, c.Args[0])
	if err != nil {
		return err
	}
	if name := c.Reach.Cluster; name != "" && name != names.Clean(name) {
		return c.Usage("--cluster %q: use a-z, 0-9 and -, for example %q.", name, names.Clean(name))
	}
	if user := c.Flags.String("grant"); user != "" {
		if c.Flags.String("pem") != "" {
			return c.Usage("--grant and --pem cannot be used together.")
		}
		return grantLogin(ctx, c, peer, user, cmp.Or(role, "operator"))
	}
	token, err := ReadToken(ctx, c)
	if err != nil {
		return err
	}
	if dir := c.Flags.String("pem"); dir != "" {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create the folder given in --pem: %w", err)
		}
	}
	peer = c.Host.Nodes.Locate(ctx, c.Host.Config(), peer)
	if token == "" {
		return loginByCode(ctx, c, peer, cmp.Or(role, "viewer"))
	}
	a, err := c.Machine.LogIn(ctx, loginConfig(c, peer, token, c.Machine.User, role))
	if err != nil {
		return err
	}
	return saveLogin(ctx, c, a)
}

func loginConfig(c *command.Call, peer, token, user, role string) join.LoginConfig {
	return join.LoginConfig{Peer: peer, Token: token, Name: clientName(user, c.Machine.HostName), Role: role, Net: transport.DialTCP, Clock: c.Clock,
		HasRoute: func(a netip.AddrPort) bool { _, ok := discovery.LocalToward(a); return ok }}
}

// clientName is the name of this client in lists and in the audit log: anna@laptop.
func clientName(user, host string) string {
	user = strings.Map(func(r rune) rune { // user names on Windows may contain spaces
		if join.InvalidInName(r) {
			return '-'
		}
		return r
	}, user)
	name := cmp.Or(user, "somebody") + "@" + names.Clean(host)
	return clip.ValidBytes(name, join.MaxClientName)
}

// saveLogin saves a login. It replaces an earlier login to the same cluster.
func saveLogin(ctx context.Context, c *command.Call, a *identity.Access) error {
	if dir := c.Flags.String("pem"); dir != "" {
		return writePEM(ctx, c, a, dir)
	}
	book, want := c.Reach.Logins(), cmp.Or(c.Reach.Cluster, a.ClusterName)
	if slices.Contains(book.Names(), want) {
		if old, err := identity.LoadAccess(book.Folder(want)); err == nil && old.ClusterID == a.ClusterID && old.ID != a.ID {
			_ = revokeLogin(ctx, c, old) // the new login replaces the old one
		}
	}
	name, err := book.Keep(a, want)
	if err != nil {
		return fmt.Errorf("save the login: %w", err)
	}
	if err := c.Screen.Done(whoView(a), []string{name}, "✓ logged in to \"%s\" as %s, %s", a.ClusterName, a.Name, a.Role); err != nil {
		return err
	}
	if name != want {
		c.Report.Note("You have a login to another cluster called %q: this one is --cluster %s", want, name)
	}
	if cluster, exists := client.NodeIn(c.Reach.DataDir()); exists {
		c.Report.Note("This machine has its own node, in %s, and commands use that node while it runs. To use this login instead: --cluster %s", client.ClusterName(cluster), name)
	} else {
		c.Report.Note("Show the cluster: %s      Log out: %s", paste.Command("lanjobs status"), paste.Command("lanjobs logout"))
	}
	return nil
}

func listLogins(c *command.Call) error {
	type view struct {
		Name    string   `json:"name"` // the value for --cluster
		Cluster string   `json:"cluster"`
		Client  string   `json:"client"`
		Role    string   `json:"role"`
		As      string   `json:"as"`
		Addrs   []string `json:"addresses"`
	}
	views := []view{}
	a := screen.Answer{Table: screen.NewTable("NAME", "CLUSTER", "AS", "ROLE", "CLIENT", "ADDRESSES")}
	book := c.Reach.Logins()
	for _, name := range book.Names() {
		l, err := identity.LoadAccess(book.Folder(name))
		if err != nil {
			c.Report.Note("lanjobs: %v", err)
			continue
		}
		v := view{Name: name, Cluster: l.ClusterName, Client: l.ID, Role: l.Role, As: l.Name, Addrs: l.Addrs()}
		views = append(views, v)
		a.Add(name, name, v.Cluster, v.As, v.Role, v.Client, v.Addrs[0])
	}
	a.Empty = "No logins. To get one: " + paste.Command("lanjobs login MACHINE")
	a.Value = screen.List("LoginList", 0, views)
	return c.Screen.Show(a)
}

// logoutTimeout is how long logout tries to reach the cluster.
const logoutTimeout = 5 * time.Second

func runLogout(ctx context.Context, c *command.Call) error {
	login, err := c.Reach.TakeLogin(c.Reach.Cluster)
	if err != nil {
		return err
	}
	if login == nil {
		what := "you are not logged in to any cluster."
		if c.Reach.Cluster != "" {
			what = fmt.Sprintf("you have no login called %q.", c.Reach.Cluster)
		}
		return &exit.Error{Code: exit.NotFound, Detail: what, Hint: "Your logins: " + paste.Command("lanjobs login")}
	}
	told := revokeLogin(ctx, c, login.Access)
	if err := c.Reach.Logins().Forget(filepath.Base(login.Folder)); err != nil {
		return fmt.Errorf("delete the login: %w", err)
	}
	c.Reach.Forget()
	if told != nil {
		c.Report.Note("lanjobs: the cluster could not be informed (%v).", task.Explain(told).Detail)
		c.Report.Note("%sThe key is deleted here; to end the access there too, an admin types: %s",
			exit.Indent, paste.Command("lanjobs client rm %s", login.Access.ID))
	}
	return c.Screen.Done(nil, nil, "logged out of \"%s\"", login.Access.ClusterName)
}

// revokeLogin removes a login from its cluster. It also succeeds if the login was already removed.
func revokeLogin(ctx context.Context, c *command.Call, a *identity.Access) error {
	conn, err := c.Machine.Access(a)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*logoutTimeout) // a hanging connection must not block the logout
	defer cancel()
	cl := &client.Client{Conn: conn, Clock: c.Clock, Target: func() string { return fmt.Sprintf("%q", a.ClusterName) }}
	cl.Known.Store(true) // retry if the connection breaks: the cluster disconnects a removed client, maybe before it responds
	_, err = cl.Write(ctx, apitype.LogOut, client.Timeout(logoutTimeout))
	if errors.Is(err, task.ErrNotAllowed) {
		return nil
	}
	return err
}

// grantTTL is the lifetime in seconds of the login token that `lanjobs login --grant` creates and uses at once.
const grantTTL = 60

// grantLogin creates a login for another user of this machine. Only the owner of the local node may do this.
func grantLogin(ctx context.Context, c *command.Call, peer, name, role string) error {
	if c.Machine.GOOS == "windows" {
		return c.Usage("--grant is not supported on Windows. As that user: %s", paste.Command("lanjobs login localhost --token-file -"))
	}
	if c.Flags.String("token") != "" || c.Flags.String("token-file") != "" {
		return c.Usage("--grant needs no token: leave out --token and --token-file.")
	}
	host, _, _ := net.SplitHostPort(peer)
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return c.Usage("--grant works only with the node on this machine: %s", paste.Command("lanjobs login localhost --grant %s", name))
	}
	who, err := user.Lookup(name)
	if err != nil {
		return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("this machine has no user %q.", name), Cause: err}
	}
	if _, err := os.Stat(who.HomeDir); errors.Is(err, fs.ErrNotExist) {
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("user %s has no home folder (%s) in which to save the login.", name, who.HomeDir),
			Hint: "Create the home folder, or grant access to a user who has one.", Cause: err}
	}
	book, err := client.LoginsOf(who, c.Machine.GOOS)
	if err != nil {
		return err
	}
	v, err := useGrantingNode(ctx, c, name, role)
	if err != nil {
		return err
	}
	if v.Name == "" {
		return &exit.Error{Code: exit.Conflict, Detail: "the local node is not in a cluster yet, and has no port that others could use.",
			Hint: "Create a cluster: " + paste.Command("lanjobs init --listen 127.0.0.1") + "    (then it is open to this machine only)"}
	}
	t, err := c.API.Write(ctx, apitype.CreateToken.With(apitype.TokenBody{Role: role, TTLSeconds: grantTTL, Uses: 1}))
	if err != nil {
		return err
	}
	a, err := loginSomewhere(ctx, c, ownAddrs(v), t.Token, name)
	if err != nil {
		return err
	}
	kept, err := book.Keep(a, a.ClusterName)
	if err != nil {
		_, _ = c.API.Write(ctx, apitype.RemoveClient.At(a.ID)) // revoke the new login, because its private key could not be saved
		e := &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the login cannot be saved in %s: %v.", who.HomeDir, err), Cause: err}
		if errors.Is(err, fs.ErrPermission) {
			e.Code, e.Hint = exit.NotAllowed, fmt.Sprintf("Only root may save a login for another user: %s",
				paste.Command("sudo lanjobs login localhost --grant %s", name))
		}
		return e
	}
	return c.Screen.Done(whoView(a), []string{kept},
		"✓ %s may use \"%s\" as %s: its key is in %s", name, a.ClusterName, a.Role, book.Folder(kept))
}

// ownAddrs returns the addresses at which the local node may be reached.
func ownAddrs(v *apitype.ClusterView) []string {
	addrs := client.Self(v).Addresses
	if len(addrs) == 0 {
		return nil
	}
	return append(slices.Clone(addrs), net.JoinHostPort("localhost", host.PortOf(addrs[0]))) // the node's own list omits localhost
}

// loginSomewhere logs in at the first address that answers.
func loginSomewhere(ctx context.Context, c *command.Call, addrs []string, token, user string) (*identity.Access, error) {
	err := error(task.NewProblem(task.ErrNoLeader, "the local node reports no network address", ""))
	for _, addr := range addrs {
		var a *identity.Access
		if a, err = c.Machine.LogIn(ctx, loginConfig(c, addr, token, user, "")); err == nil || !errors.Is(err, task.ErrNoLeader) {
			return a, err
		}
	}
	return nil, err
}

func whoView(a *identity.Access) apitype.WhoView {
	return apitype.WhoView{By: a.Name, Role: a.Role, Client: a.ID, Cluster: a.ClusterName}
}
