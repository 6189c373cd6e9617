package reach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"syscall"

	"lanjobs/cli/exit"
	"lanjobs/cli/screen"
	"lanjobs/cli/system"
	"lanjobs/node/local"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Machine describes the computer on which a command runs, and how its user reaches nodes and clusters.
type Machine struct {
	GOOS, User  string
	Root        func() bool
	Getenv      func(string) string
	DataDir     func() string                       // in which this user's node keeps its data by default
	Nodes       func() []local.Node                 // that run here, also those of other users
	Socket      func(path string) http.RoundTripper // to the API of the node behind a socket
	ConfigDir   func() (string, error)              // this user's folder of settings; nil = no logins
	Access      func(*identity.Access) (http.RoundTripper, error)
	LogIn       func(context.Context, join.LoginConfig) (*identity.Access, error)
	LogInByCode func(context.Context, join.CodeLogin) (*identity.Access, error)
}

// Reach finds the node or cluster that a command is about: what its flags name, the node of this machine, or a login of this user.
type Reach struct {
	Machine *Machine
	Clock   task.Clock
	Command string       // the running command, such as "lanjobs node drain"
	Folder  string       // --data-dir
	Cluster string       // --cluster
	Slow    func(string) // is called once if an answer is slow; nil = not at all
	route   *route       // of this command's requests
}

// DataDir returns the data folder of the node that the command is about.
func (r *Reach) DataDir() string { return cmp.Or(r.Folder, r.Machine.DataDir()) }

// askedDir returns the data folder of the node to ask. Inside a task that is the node that runs the task.
func (r *Reach) askedDir() string {
	if dir := r.Machine.Getenv("LANJOBS_NODE_DIR"); dir != "" && r.Folder == "" {
		return dir
	}
	return r.DataDir()
}

// Client asks the node here, or the cluster of a login if no node runs here. The first request finds out.
func (r *Reach) Client() *Client {
	route := r.Route()
	return r.clientBy(route, route.target)
}

// ClientHere asks the node here and no other.
func (r *Reach) ClientHere() *Client {
	return r.clientBy(r.Machine.Socket(transport.SocketPath(r.askedDir())), nil)
}

func (r *Reach) clientBy(conn http.RoundTripper, target func() string) *Client {
	return &Client{Conn: conn, Clock: r.Clock, Target: target, Slow: r.Slow, explain: r.Explain}
}

// Prober asks the node of a data folder. It explains no errors and reports no delays: it is for code that waits for a node.
func (r *Reach) Prober(dataDir string) *Client {
	return &Client{Conn: r.Machine.Socket(transport.SocketPath(dataDir)), Clock: r.Clock}
}

// Connect returns a client that has answered, and the status that it gave. With --cluster the node here must belong to that cluster,
// or there must be a login of that name.
func (r *Reach) Connect(ctx context.Context) (*Client, *task.ClusterView, error) {
	cl, v, err := status(ctx, r.Client())
	if err != nil {
		return nil, nil, err
	}
	if r.Cluster == "" || r.Cluster == v.Name || r.route.login() != nil {
		r.noteMembers(v)
		return cl, v, nil
	}
	switch login, err := r.route.TakeLogin(r.Cluster); {
	case err != nil:
		return nil, nil, err
	case login != nil:
		return status(ctx, r.Client())
	}
	return nil, nil, r.otherCluster(v.Name)
}

// ConnectHere is Connect for commands about this machine. It never uses a login.
func (r *Reach) ConnectHere(ctx context.Context) (*Client, *task.ClusterView, error) {
	cl, v, err := status(ctx, r.ClientHere())
	if errors.Is(err, transport.ErrNoNode) {
		return nil, nil, r.needsNode(err)
	}
	if err == nil && r.Cluster != "" && r.Cluster != v.Name {
		return nil, nil, r.otherCluster(v.Name)
	}
	return cl, v, err
}

// Ask is Connect for commands that do not need the status. It asks for it only to compare --cluster.
func (r *Reach) Ask(ctx context.Context) (*Client, error) {
	if r.Cluster == "" {
		return r.Client(), nil
	}
	cl, _, err := r.Connect(ctx)
	return cl, err
}

func status(ctx context.Context, cl *Client) (*Client, *task.ClusterView, error) {
	v := &task.ClusterView{}
	if err := cl.Get(ctx, "/v1/status", nil, v); err != nil {
		return nil, nil, err
	}
	return cl, v, nil
}

// Self returns the node that has answered, as its cluster sees it. It is empty if the cluster does not know it.
func Self(v *task.ClusterView) task.NodeView {
	for _, n := range v.Nodes {
		if n.ID == v.Self {
			return n
		}
	}
	return task.NodeView{}
}

// needsNode explains that a command needs a node here, to a person who only has logins.
func (r *Reach) needsNode(err error) error {
	names := r.LoggedInTo()
	if _, exists := NodeIn(r.DataDir()); exists || len(names) == 0 || r.OtherNode() != nil {
		return err
	}
	return &exit.Error{Code: exit.NoNode, Detail: fmt.Sprintf("no node is running on this machine, and %s needs one: your login to %s is not enough.", r.Command, screen.AndList(names)),
		Hint: "On a machine of the cluster, as its owner: " + r.Command, Cause: err}
}

func (r *Reach) otherCluster(name string) error {
	return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("the node here belongs to %s, not to %q.", ClusterName(name), r.Cluster), Hint: r.loginsHint("")}
}

// loginsHint names the logins of this user, if there are any.
func (r *Reach) loginsHint(none string) string {
	if names := r.LoggedInTo(); len(names) > 0 {
		return "You are logged in to: " + strings.Join(names, ", ")
	}
	return none
}

// Explain adds to an error what a person can do if no node has answered.
func (r *Reach) Explain(err error) error {
	if _, ok := errors.AsType[*exit.Error](err); ok {
		return err
	}
	switch {
	case errors.Is(err, transport.ErrSocketPermission):
		dir := ShellWord(r.DataDir())
		return &exit.Error{Code: exit.NotAllowed, Cause: transport.ErrSocketPermission,
			Detail: fmt.Sprintf("the node here belongs to user %q; you are %q (socket: permission denied).", system.OwnerOf(r.DataDir()), r.Machine.User),
			Hint:   fmt.Sprintf("sudo lanjobs status --data-dir %s   or get your own access: sudo lanjobs login localhost --grant %s --data-dir %s", dir, r.Machine.User, dir)}
	case !errors.Is(err, transport.ErrNoNode):
		return err
	case r.Cluster != "":
		return &exit.Error{Code: exit.NoNode, Detail: fmt.Sprintf("no node is running on this machine, and you have no login called %q.", r.Cluster),
			Hint: r.loginsHint("Log in: lanjobs login MACHINE"), Cause: err}
	}
	if other := r.OtherNode(); other != nil {
		return other
	}
	if _, exists := NodeIn(r.DataDir()); exists {
		return &exit.Error{Code: exit.NoNode, Detail: transport.ErrNoNode.Error() + ", but one was: its data is in " + r.DataDir() + ".",
			Hint: "start it again: " + r.CommandHere("lanjobs restart") + " · now and whenever this machine starts: " + r.ToKeep(), Cause: transport.ErrNoNode}
	}
	return err
}

// ToKeep returns the command that makes the node start with this machine.
func (r *Reach) ToKeep() string {
	if r.Machine.GOOS == "windows" {
		return r.CommandHere("lanjobs service install") + ", as administrator"
	}
	install := "sudo lanjobs service install"
	if r.Machine.Root() && r.Machine.Getenv("SUDO_USER") != "" { // without --as it would be a service of the person who calls sudo
		install += " --as root"
	}
	return r.CommandHere(install)
}

// CommandHere adds --data-dir to a command if this one has it, so that both are about the same node. A folder from the environment needs
// no flag, except for sudo, which drops the variable.
func (r *Reach) CommandHere(command string) string {
	if r.Folder == "" || r.Folder == r.Machine.Getenv("LANJOBS_DATA_DIR") && !strings.HasPrefix(command, "sudo ") {
		return command
	}
	return command + " --data-dir " + ShellWord(r.DataDir())
}

func ClusterName(name string) string {
	if name == "" {
		return "no cluster (this machine only)"
	}
	return strconv.Quote(name)
}

// NodeIn reports whether a data folder belongs to a node, and the name of its cluster, "" if it is in none. A node whose identity cannot be
// read counts: starting it shows what is wrong.
func NodeIn(dataDir string) (cluster string, exists bool) {
	self, err := identity.Load(dataDir)
	if err != nil {
		return "", !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) && !errors.Is(err, syscall.ENAMETOOLONG)
	}
	return self.Cluster.Name, true
}

// OtherNode explains that this machine has a node, but not the one that this command has looked for: it belongs to another user, or keeps
// its data in another folder. It returns nil if there is none, or if --data-dir says which node is meant.
func (r *Reach) OtherNode() error {
	if r.Folder != "" {
		return nil
	}
	var others []local.Node
	var names []string
	for _, n := range r.Machine.Nodes() {
		if n.DataDir != r.DataDir() {
			others, names = append(others, n), append(names, fmt.Sprintf("%s of user %q", NodeName(n), n.Owner))
		}
	}
	if len(others) == 0 {
		return nil
	}
	n := others[0]
	e := &exit.Error{Code: exit.NotAllowed, Hint: r.howToUse(n), Cause: transport.ErrNoNode}
	switch {
	case len(others) > 1:
		e.Detail = fmt.Sprintf("this machine has %d nodes, and none is yours: %s.", len(others), strings.Join(names, ", "))
	case n.Owner == r.Machine.User:
		e.Detail = fmt.Sprintf("your node on this machine, %s, keeps its data in another folder.", NodeName(n))
	default:
		e.Detail = fmt.Sprintf("the node of this machine, %s, belongs to user %q; you are %q.", NodeName(n), n.Owner, r.Machine.User)
	}
	if n.Owner == r.Machine.User {
		e.Code = exit.NoNode
	}
	if _, exists := NodeIn(r.DataDir()); exists {
		e.Hint += "\nYour own node does not run. Start it beside the other one: lanjobs restart"
	}
	return e
}

func NodeName(n local.Node) string {
	if n.Cluster == "" {
		return n.Name
	}
	return fmt.Sprintf("%s of cluster %q", n.Name, n.Cluster)
}

// howToUse says what this user can type to use a node of another user.
func (r *Reach) howToUse(n local.Node) string {
	command := r.Command
	if command == "lanjobs init" || command == "lanjobs join" { // an existing node needs neither init nor join
		command = "lanjobs status"
	}
	there := command + " --data-dir " + ShellWord(n.DataDir)
	switch {
	case n.Owner == r.Machine.User:
		return "To use that node: " + there
	case r.Machine.GOOS == "windows":
		return "In a terminal of that user, or of an administrator: " + there
	case r.Machine.Root() && n.Owner == r.Machine.Getenv("SUDO_USER"):
		return "Type it without sudo: " + command
	case r.Machine.Root():
		return fmt.Sprintf("As that user: sudo -u %s %s", n.Owner, there)
	}
	return fmt.Sprintf("Get your own access, once: sudo lanjobs login localhost --grant %s --data-dir %s\nOr use it as root: sudo %s", r.Machine.User, ShellWord(n.DataDir), there)
}

// NoSecondNode refuses to make a node beside one that runs on this machine, unless --data-dir asks for it: two nodes would share its
// processors and memory without knowing of each other, and each would have jobs that the other does not show.
func (r *Reach) NoSecondNode() error {
	e, ok := r.OtherNode().(*exit.Error)
	if !ok {
		return nil
	}
	e.Hint += "\nTo run a second node beside it all the same: add --data-dir DIR"
	return e
}

// ShellWord quotes a path for a shell if it needs that, as those of macOS do.
func ShellWord(path string) string {
	if strings.Contains(path, " ") {
		return `"` + path + `"`
	}
	return path
}

// Logins opens the logins of this user. It returns nil if there are none and create is false.
func (r *Reach) Logins(create bool) (*loginBook, error) {
	if r.Machine.ConfigDir == nil {
		return nil, nil
	}
	dir, err := r.Machine.ConfigDir()
	if err != nil {
		return nil, nil // no home folder: no logins
	}
	return openLogins(dir, create)
}

// LoggedInTo returns the names of the logins of this user.
func (r *Reach) LoggedInTo() []string {
	book, _ := r.Logins(false)
	if book == nil {
		return nil
	}
	defer book.Close()
	return book.Names()
}
