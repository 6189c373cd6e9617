package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Login is where a command sends its requests: a cluster that the user has logged in to, or the local node if Access is nil.
type Login struct {
	Access *identity.Access
	Folder string
	conn   http.RoundTripper
}

// Forget makes the next request choose again between the local node and a cluster that the user has logged in to.
func (r *Reach) Forget() { r.chosen.Store(nil) }

// RoundTrip implements http.RoundTripper. It sends requests to the local node. It uses a login instead if no node runs here, if the node
// belongs to another user, or if --cluster names another cluster. The first response decides for all later requests of the command.
func (r *Reach) RoundTrip(req *http.Request) (*http.Response, error) {
	if chosen := r.chosen.Load(); chosen != nil {
		return chosen.conn.RoundTrip(req)
	}
	resp, err := r.tryLocal(req)
	noNode := errors.Is(err, transport.ErrNoNode) && r.Folder == ""
	if !noNode && !errors.Is(err, transport.ErrSocketPermission) && !errors.Is(err, errOtherCluster) {
		return resp, err
	}
	login, failed := r.TakeLogin(r.Cluster)
	if login == nil {
		return nil, cmp.Or(failed, err)
	}
	again := req.Clone(req.Context())
	if req.GetBody != nil {
		if again.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
	return login.conn.RoundTrip(again)
}

var errOtherCluster = errors.New("the local node belongs to another cluster")

// tryLocal sends the first request to the local node, unless --cluster names another cluster.
func (r *Reach) tryLocal(req *http.Request) (resp *http.Response, err error) {
	here := r.Prober(r.localDir())
	if r.Cluster != "" {
		status, err := here.Try(req.Context(), apitype.GetRawStatus)
		if err != nil {
			return nil, err
		}
		var v apitype.ClusterView
		if json.Unmarshal(*status, &v) != nil || v.Name != r.Cluster {
			return nil, r.otherCluster(v.Name)
		}
		if req.URL.RequestURI() == apitype.GetStatus.Path { // do not request the status twice
			resp = &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(*status))}
		}
	}
	if resp == nil {
		resp, err = here.Conn.RoundTrip(req)
	}
	if err == nil {
		r.chosen.Store(&Login{conn: here.Conn})
	}
	return resp, err
}

func (r *Reach) login() *Login {
	if chosen := r.chosen.Load(); chosen != nil && chosen.Access != nil {
		return chosen
	}
	return nil
}

// UsesLogin reports whether requests go through a login, and not to the local node. That is known after the first response.
func (r *Reach) UsesLogin() bool { return r.login() != nil }

func (r *Reach) target() string {
	if l := r.login(); l != nil {
		return strconv.Quote(l.Access.ClusterName)
	}
	return "the local node"
}

// TakeLogin sends all further requests to a cluster that the user has logged in to. name may be empty if the user has only one
// login. It returns nil if there is no such login.
func (r *Reach) TakeLogin(name string) (_ *Login, err error) {
	book := r.Logins()
	names := book.Names()
	switch {
	case name == "" && len(names) == 1:
		name = names[0]
	case name == "" && len(names) > 1:
		return nil, &exit.Error{Code: exit.BadUsage, Detail: "you are logged in to " + screen.QuoteAll(names) + ": choose one.",
			Hint: paste.Command("--cluster %s", names[0]) + ", or for this shell: " + paste.ShellOf(r.Machine.GOOS).SetVariable("LANJOBS_CLUSTER", names[0])}
	case !slices.Contains(names, name):
		return nil, nil
	}
	l := &Login{Folder: book.Folder(name)}
	if l.Access, err = identity.LoadAccess(l.Folder); err != nil {
		return nil, &exit.Error{Code: exit.NotAllowed, Detail: err.Error() + ".", Hint: "Log in again: " + paste.Command("lanjobs login MACHINE"), Cause: err}
	}
	if l.conn, err = r.Machine.Access(l.Access); err != nil {
		return nil, err
	}
	r.chosen.Store(l)
	return l, nil
}

// A login caches the addresses of the cluster's members. A successful command refreshes the cache if it is older than membersFresh.
const (
	membersFresh   = time.Hour
	membersTimeout = 2 * time.Second
)

// RefreshMembers updates the cached addresses of the cluster's members, if the command used a saved login and the cache is old.
func (r *Reach) RefreshMembers(ctx context.Context) {
	if r.login() == nil || ctx.Err() != nil {
		return
	}
	info, err := os.Stat(filepath.Join(r.login().Folder, identity.MembersFile))
	if err == nil && r.Clock.Wall().Sub(info.ModTime()).Abs() < membersFresh {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, membersTimeout)
	defer cancel()
	if v := r.Client().Status(ctx); v != nil {
		r.saveMembers(v)
	}
}

// saveMembers caches the addresses of the cluster's members in the login's folder. It ignores errors, because the cache is optional.
func (r *Reach) saveMembers(v *apitype.ClusterView) {
	if r.login() == nil || v.StaleSeconds > 0 || r.membersSaved.Swap(true) {
		return
	}
	var now []identity.Member
	for _, n := range v.Nodes {
		if len(n.Addresses) > 0 && n.State != apitype.NodeLeft {
			now = append(now, identity.Member{ID: n.ID, Name: n.Name, Addrs: n.Addresses})
		}
	}
	if l := r.login(); len(now) > 0 {
		l.Access.Members = now
		_ = l.Access.SaveMembers(l.Folder)
	}
}
