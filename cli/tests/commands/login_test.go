package commands

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// remoteCluster is a fake remote cluster that tests can log in to.
type remoteCluster struct {
	api  *fakeAPI
	info identity.ClusterInfo
	ca   *identity.CA
	cut  bool // the cluster cannot be reached
}

func newRemoteCluster(t *testing.T, name string) *remoteCluster {
	t.Helper()
	info, ca, err := identity.NewCluster(name)
	if err != nil {
		t.Fatal(err)
	}
	a := &remoteCluster{api: newFakeAPI(t), info: info, ca: ca}
	a.api.view.Name = name
	a.api.view.Nodes[0].Addresses = []string{"10.0.0.9:7420"}
	a.api.Reply(apitype.LogOut, func(*http.Request) apitype.ClientView { return apitype.ClientView{} })
	a.api.Reply(apitype.ListClients, func(*http.Request) apitype.List[apitype.ClientView] {
		return screen.List("ClientList", 7, []apitype.ClientView{{ID: "c0123456789a", Name: "anna@laptop", Role: "operator", By: "root@mini-1"}})
	})
	a.api.Reply(apitype.RemoveClient, func(*http.Request) apitype.ClientView {
		return apitype.ClientView{ID: "c0123456789a", Name: "anna@laptop"}
	})
	return a
}

// admit returns a login to the cluster.
func (a *remoteCluster) admit(t *testing.T, name string) *identity.Access {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	csr := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request}))
	hash, err := identity.CSRKeyHash(csr)
	if err != nil {
		t.Fatal(err)
	}
	id := identity.ClientIDOf(hash)
	cert, err := a.ca.IssueClient(csr, id)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return &identity.Access{ID: id, Name: name, Role: "operator", ClusterID: a.info.ID, ClusterName: a.info.Name, CACert: a.info.CACert, Cert: cert,
		Key: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), Peer: "mini-1.local:7420",
		Members: []identity.Member{{ID: "n1", Name: "mini-1", Addrs: []string{"10.0.0.1:7420"}}}}
}

// away returns a simulated machine that has no node and can log in to clusters.
func away(t *testing.T, clusters ...*remoteCluster) *fakeMachine {
	b := newFakeMachine(t)
	b.up = false
	config := t.TempDir()
	b.w.Machine.ConfigDir = func() (string, error) { return config, nil }
	b.w.Machine.CheckHostName = func(context.Context, *identity.Access) error { return nil }
	next := 0
	b.w.Machine.LogIn = func(_ context.Context, cfg join.LoginConfig) (*identity.Access, error) {
		a := clusters[next%len(clusters)]
		next++
		return a.admit(t, cfg.Name), nil
	}
	b.w.Machine.Access = func(a *identity.Access) (http.RoundTripper, error) {
		for _, c := range clusters {
			if c.info.ID == a.ClusterID {
				return doorFunc(func(r *http.Request) (*http.Response, error) {
					if c.cut {
						return nil, task.NewProblem(task.ErrNoLeader, `cannot reach "home": 10.0.0.1:7420 (no answer in time).`, "")
					}
					return transport.HandlerConn{Handler: c.api}.RoundTrip(r)
				}), nil
			}
		}
		return nil, errors.New("no such cluster")
	}
	return b
}

type doorFunc func(*http.Request) (*http.Response, error)

func (f doorFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func (b *fakeMachine) logins() string {
	dir, _ := b.w.Machine.ConfigDir()
	return filepath.Join(dir, "lanjobs", "logins")
}

const loginToken = "LJ1-AAAA"

func TestLoginIsUsedWhereNoNodeRuns(t *testing.T) {
	tier.Slow(t)
	home := newRemoteCluster(t, "home")
	b := away(t, home)
	b.write("job.yaml", helloFile)
	b.expect(exit.NoNode, "status")
	b.expect(exit.Done, "login")
	b.says()
	b.w.Input.Stdin = strings.NewReader(loginToken + "\n")
	b.expect(exit.Done, "login", "mini-1", "--token-file", "-")
	b.says()
	if info, err := os.Stat(filepath.Join(b.logins(), "home", identity.AccessFile)); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("%+v, %v", info, err)
	}
	b.expect(exit.Done, "status")
	b.wants("stdout", b.out.String(), "home   healthy")
	b.expect(exit.Done, "submit", "job.yaml")
	if len(b.launched) > 0 || len(home.api.jobs) != 1 || len(b.api.Requests) > 0 {
		t.Errorf("started %q, %d jobs there, %d requests here", b.launched, len(home.api.jobs), len(b.api.Requests))
	}
	b.expect(exit.Done, "login", "-o", "name")
	b.wants("stdout", b.out.String(), "home\n")
	// status has saved the addresses of the members.
	var members []identity.Member
	text, err := os.ReadFile(filepath.Join(b.logins(), "home", identity.MembersFile))
	if err == nil {
		err = json.Unmarshal(text, &members)
	}
	if err != nil || len(members) != 1 || members[0].Addrs[0] != "10.0.0.9:7420" {
		t.Errorf("%s, %v", text, err)
	}
	// Commands about this machine do not use the login.
	for _, line := range []string{"leave -y", "node drain --self", "backup save --passphrase-file none", "recover --dry-run"} {
		b.expect(exit.NoNode, strings.Fields(line)...)
		b.says()
	}
	b.findings = []apitype.Finding{{Check: "disk", Level: apitype.LevelOK, Text: "fine"}}
	b.expect(exit.Done, "doctor")
	b.wants("stdout", b.out.String(), "ok  disk  fine\n")
	sealed, err := transport.SealBackup([]byte(`{"cluster_id":"c1"}`+"\n"), []byte("four words"))
	if err != nil {
		t.Fatal(err)
	}
	b.write("old.backup", string(sealed))
	b.expect(exit.BadUsage, "backup", "restore", "old.backup")
	b.says()
	if n := home.api.count("POST", "/v1/doctor") + home.api.count("GET", "/healthz"); n > 0 {
		t.Errorf("%d questions about this machine went there", n)
	}
	b.expect(exit.Done, "init", "--name", "own")
	if b.created == nil {
		t.Error("init went elsewhere")
	}
}

func TestLocalNodeIsPreferredToALogin(t *testing.T) {
	home := newRemoteCluster(t, "home")
	b := away(t, home)
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	b.up = true
	b.api.view.Name = "garage"
	b.expect(exit.Done, "status")
	b.wants("stdout", b.out.String(), "garage   healthy")
	b.expect(exit.Done, "ls", "--cluster", "garage")
	b.expect(exit.Done, "status", "--cluster", "home")
	b.wants("stdout", b.out.String(), "home   healthy")
	b.expect(exit.Done, "ls", "--cluster", "home", "-o", "json")
	b.expect(exit.NotFound, "ls", "--cluster", "attic")
	b.says()
	// With --data-dir, a command does not fall back to a login if that node is down.
	b.up = false
	b.expect(exit.NoNode, "status", "--data-dir", filepath.Join(b.w.Input.Dir, "data"))
	// The command does fall back to a login if the node belongs to another user.
	b.denied = true
	b.expect(exit.Done, "status", "--data-dir", filepath.Join(b.w.Input.Dir, "data"))
	b.wants("stdout", b.out.String(), "home   healthy")
}

func TestSocketOfAnotherUser(t *testing.T) {
	b := away(t, newRemoteCluster(t, "home"))
	b.denied = true
	b.expect(exit.NotAllowed, "status")
	b.says()
}

func TestSeveralLogins(t *testing.T) {
	home, other, same := newRemoteCluster(t, "home"), newRemoteCluster(t, "garage"), newRemoteCluster(t, "home")
	b := away(t, home, other, same, home)
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	b.expect(exit.Done, "login", "garage-1", "--token", loginToken)
	b.expect(exit.BadUsage, "status")
	b.says()
	b.expect(exit.Done, "status", "--cluster", "garage")
	b.wants("stdout", b.out.String(), "garage   healthy")
	b.expect(exit.NoNode, "status", "--cluster", "attic")
	b.says()
	// A login to another cluster of the same name gets another name.
	b.expect(exit.Done, "login", "mini-9", "--token", loginToken)
	b.says()
	b.expect(exit.Done, "status", "--cluster", "home-2")
	// A new login to the same cluster replaces the old one, which is also removed there.
	before := len(home.api.Requests)
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	if r := home.api.Requests[before:]; len(r) != 1 || r[0].Method != "DELETE" || r[0].Path != "/v1/clients/self" {
		t.Errorf("%+v", r)
	}
	b.expect(exit.Done, "login", "-o", "name")
	b.wants("stdout", b.out.String(), "garage\nhome\nhome-2\n")
	b.expect(exit.BadUsage, "logout")
	b.expect(exit.Done, "logout", "--cluster", "home-2")
	b.wants("stdout", b.out.String(), `logged out of "home"`)
	b.expect(exit.NotFound, "logout", "--cluster", "home-2")
	b.expect(exit.Done, "status", "--cluster", "home")
}

func TestLogout(t *testing.T) {
	home := newRemoteCluster(t, "home")
	b := away(t, home, home)
	b.expect(exit.NotFound, "logout")
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	b.expect(exit.Done, "logout")
	if r := home.api.Requests[len(home.api.Requests)-1]; r.Method != "DELETE" || r.Path != "/v1/clients/self" {
		t.Errorf("%+v", r)
	}
	if _, err := os.Stat(filepath.Join(b.logins(), "home")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("its folder: %v", err)
	}
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	home.api.refuse = task.NewProblem(task.ErrNotAllowed, "removed already", "")
	b.expect(exit.Done, "logout")
	if b.err.String() != "" {
		t.Errorf("one that is gone there already: %s", b.err)
	}
}

// TestLogoutWithoutTheCluster: the key is deleted even if the cluster does not answer, and a hint says how to remove the login there.
func TestLogoutWithoutTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := newRemoteCluster(t, "home")
		b := away(t, home)
		b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
		home.cut = true
		b.expect(exit.Done, "logout")
		b.wants("stderr", b.err.String(), "lanjobs client rm c")
		if _, err := os.Stat(filepath.Join(b.logins(), "home")); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("its folder: %v", err)
		}
	})
}

// A program has a login of its own, which the next login of the same person does not end.
func TestLoginForPrometheus(t *testing.T) {
	b := away(t, newRemoteCluster(t, "home"))
	dir, logIn := filepath.Join(t.TempDir(), "prom"), b.w.Machine.LogIn
	b.w.Machine.LogIn = func(ctx context.Context, cfg join.LoginConfig) (*identity.Access, error) {
		a, err := logIn(ctx, cfg)
		a.Role = "viewer"
		return a, err
	}
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken, "--pem", dir)
	b.wants("stdout", b.out.String(), "metrics_path: /v1/metrics")
	b.wants("stdout", b.out.String(), "server_name: lanjobs")
	for _, name := range []string{"ca.pem", "cert.pem", "key.pem"} {
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		if block, _ := pem.Decode(text); err != nil || block == nil {
			t.Errorf("%s: %q, %v", name, text, err)
		}
		if info, err := os.Stat(path); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %+v, %v", name, info, err)
		}
	}
	b.expect(exit.NoNode, "status")
}

func TestLoginForProgramsKeepsOtherFilesOfItsNames(t *testing.T) {
	home := newRemoteCluster(t, "home")
	b := away(t, home)
	dir := t.TempDir()
	other := newRemoteCluster(t, "office").admit(t, "web server")
	theirs := map[string]string{"ca.pem": other.CACert, "cert.pem": other.Cert, "key.pem": other.Key, "curlrc": "proxy = nas\n"}
	for name, text := range theirs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken, "--pem", dir)
	b.wants("stderr", b.err.String(), ".lanjobs-replaced")
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken, "--pem", dir) // it renews the first login, and keeps nothing of it

	if got, err := os.ReadFile(filepath.Join(dir, "ca.pem")); err != nil || string(got) != home.info.CACert {
		t.Errorf("ca.pem has %q (%v), want the cluster's certificate", got, err)
	}
	for name, text := range theirs {
		kept, err := filepath.Glob(filepath.Join(dir, ".lanjobs-replaced", "*", name))
		if err != nil || len(kept) != 1 {
			t.Fatalf("the copies of %s are %q (%v), want one", name, kept, err)
		}
		if got, err := os.ReadFile(kept[0]); err != nil || string(got) != text {
			t.Errorf("%s has %q (%v), want %q", kept[0], got, err, text)
		}
	}
}

func TestLoginFlagsAreChecked(t *testing.T) {
	b := away(t, newRemoteCluster(t, "home"))
	for _, line := range []string{
		"login mini-1 --role boss",
		"login http://mini-1 --token x",
		"login mini-1 --token x --token-file y",
		"login --grant ben",
		"login localhost --grant ben --pem prom",
		"login 10.0.0.1 --grant ben",
		"login localhost --grant ben --token x",
		"token create --role king",
		"token create --role viewer --worker",
	} {
		b.expect(exit.BadUsage, strings.Fields(line)...)
		b.says()
	}
	b.w.Machine.GOOS = "windows"
	b.expect(exit.BadUsage, "login", "localhost", "--grant", "ben")
	b.wants("stderr", b.err.String(), "not supported on Windows")
}

func TestDamagedLoginSaysSo(t *testing.T) {
	b := away(t, newRemoteCluster(t, "home"))
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	if err := os.WriteFile(filepath.Join(b.logins(), "home", identity.AccessFile), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	b.expect(exit.NotAllowed, "status")
	b.wants("stderr", b.err.String(), "is damaged")
	b.wants("stderr", b.err.String(), "Log in again")
}

func TestClientCommands(t *testing.T) {
	home := newRemoteCluster(t, "home")
	b := away(t, home)
	b.w.Clock = testClock{} // the age of a file says whether a command asks for the members again
	b.expect(exit.Done, "login", "mini-1", "--token", loginToken)
	b.expect(exit.Done, "client", "ls")
	b.says()
	b.expect(exit.Done, "client", "rm", "anna@laptop")
	b.says()
	if r := home.api.Requests[len(home.api.Requests)-1]; r.Path != "/v1/clients/anna@laptop" {
		t.Errorf("%+v", r)
	}
}

// TestRulesReachTheBackgroundNode: the flags with the owner's rules are passed on. An empty value is passed on, too: it removes a saved
// rule.
func TestRulesReachTheBackgroundNode(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.expect(exit.Done, "join", "mini-1", "--token", loginToken, "--refuse-queue", "heavy", "--refuse-queue", "night", "--run-as", "nobody", "--allow-user", "")
	b.wants("started", strings.Join(b.launched[0], "|"), "|--refuse-queue|heavy|--refuse-queue|night|--run-as|nobody|--allow-user|")
}

// TestLoginRejectsPathsAsClusterNames: the name of a cluster becomes the name of a folder, so it must not lead elsewhere.
func TestLoginRejectsPathsAsClusterNames(t *testing.T) {
	for _, name := range []string{"../../autostart", "..", "", "a/b", "Home"} {
		b := away(t, newRemoteCluster(t, name))
		b.expect(exit.Bad, "login", "mini-1", "--token", loginToken)
		b.says(strconv.Quote(name))
		if _, err := os.Lstat(b.logins()); err == nil {
			t.Errorf("%q: something was kept", name)
		}
	}
}

// TestLoginFindsAMachineByName: login finds a node by its name even if DNS does not know it, as join does.
func TestLoginFindsAMachineByName(t *testing.T) {
	b := newFakeMachine(t)
	b.located = map[string]string{"mac:7420": "192.168.1.9:7420"}
	asked := ""
	b.w.Machine.LogIn = func(_ context.Context, cfg join.LoginConfig) (*identity.Access, error) {
		asked = cfg.Peer
		return nil, task.ErrNoLeader
	}
	b.expect(exit.Unreachable, "login", "mac", "--token", "LJ1-x")
	if asked != "192.168.1.9:7420" {
		t.Errorf("asked %q", asked)
	}
}
