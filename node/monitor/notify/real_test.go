//go:build unix

package notify

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

// realServer is a server program that listens on two ports of loopback. The second port speaks TLS, with a self-signed certificate.
type realServer struct {
	program, dir, plain, secure string
}

// newRealServer skips the test if the program is not installed.
func newRealServer(t *testing.T, name string) *realServer {
	program, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed", name)
	}
	dir, err := os.MkdirTemp("", "notify") // a server may change its user, which could not enter t.TempDir
	if err != nil || os.Chmod(dir, 0o777) != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	// These servers only provide two free ports and a certificate.
	plain, secure := httptest.NewServer(nil), httptest.NewTLSServer(nil)
	defer plain.Close()
	defer secure.Close()
	r := &realServer{program, dir, plain.Listener.Addr().String(), secure.Listener.Addr().String()}
	key, err := x509.MarshalPKCS8PrivateKey(secure.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	r.write(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	r.write(t, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	return r
}

// fill replaces the placeholders for the server's folder and addresses.
func (r *realServer) fill(text string) string {
	_, port, _ := net.SplitHostPort(r.plain)
	_, securePort, _ := net.SplitHostPort(r.secure)
	return strings.NewReplacer("{dir}", r.dir, "{plain}", r.plain, "{secure}", r.secure, "{port}", port, "{secureport}", securePort).Replace(text)
}

func (r *realServer) write(t *testing.T, name, text string) {
	path := filepath.Join(r.dir, name)
	if err := os.WriteFile(path, []byte(r.fill(text)), 0o644); err != nil || os.Chmod(path, 0o644) != nil {
		t.Fatal(err)
	}
}

// start runs the server until the test ends, and waits until it listens.
func (r *realServer) start(t *testing.T, args string) {
	var log bytes.Buffer
	cmd := exec.Command(r.program, strings.Fields(r.fill(args))...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &log, &log, &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		if _ = cmd.Wait(); t.Failed() {
			t.Log(log.String())
		}
	})
	deadline := time.Now().Add(20 * time.Second)
	for _, address := range []string{r.plain, r.secure} {
		for ; ; time.Sleep(20 * time.Millisecond) {
			if c, err := net.Dial("tcp", address); err == nil {
				c.Close()
				break
			} else if time.Now().After(deadline) {
				t.Fatal(err)
			}
		}
	}
}

func TestRealNtfy(t *testing.T) {
	tier.Medium(t)
	r := newRealServer(t, "ntfy")
	r.write(t, "server.yml", `{listen-http: "{plain}", listen-https: "{secure}", key-file: "{dir}/key.pem", cert-file: "{dir}/cert.pem"}`)
	r.start(t, "serve --config {dir}/server.yml")
	s, n := realSender("\x1b[31mERROR\x1b(B\x1b[m <module> Größe\n"), backupFailed
	n.Cluster = "Büro"
	expect(t, s, r.fill("http://{plain}/raw"), aTest, "add ?scheme=http")
	expect(t, s, r.fill("ntfy://{plain}/home"), n, "add ?scheme=http")
	expect(t, s, r.fill("ntfy://{secure}/home"), n, "add ?disabletlsverification=yes")
	expect(t, s, r.fill("ntfy://{plain}/a?scheme=http&tags=nas"), n, "")
	expect(t, s, r.fill("ntfy://{secure}/b?disabletlsverification=yes&tags=nas"), n, "")
	for _, topic := range []string{"a", "b"} {
		resp, err := http.Get(r.fill("http://{plain}/" + topic + "/json?poll=1"))
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		var got struct {
			Title, Message string
			Priority       int
			Tags           []string
		}
		if json.Unmarshal(text, &got) != nil || got.Title != "Büro: backup failed, exit 12 on nas" || got.Priority != 5 ||
			!strings.Contains(got.Message, "\n  ERROR <module> Größe\nRun it again") || !slices.Equal(got.Tags, []string{"rotating_light", "nas"}) {
			t.Errorf("the phone gets %s", text)
		}
	}
}

// eximConfig describes a strict server that offers only AUTH LOGIN, and only with TLS. It keeps all mails in its queue.
const eximConfig = `primary_hostname = mail.test
keep_environment =
local_interfaces = 127.0.0.1
daemon_smtp_ports = {port} : {secureport}
tls_on_connect_ports = {secureport}
tls_certificate = {dir}/cert.pem
tls_privatekey = {dir}/key.pem
auth_advertise_hosts = ${if def:tls_in_cipher {*}}
spool_directory = {dir}/spool
log_file_path = {dir}/%slog
pid_file_path = {dir}/pid
notifier_socket =
queue_only
acl_smtp_rcpt = rcpt
acl_smtp_data = data
begin acl
rcpt:
  deny !authenticated = *
  deny local_parts = bad
  accept
data:
  deny !verify = header_syntax
  deny condition = ${if or {{!def:h_Message-ID:}{!def:h_Date:}}}
  accept
begin authenticators
login:
  driver = plaintext
  public_name = LOGIN
  server_prompts = Username:: : Password::
  server_condition = ${if and {{eq{$auth1}{anna@x.org}}{eq{$auth2}{p#w/d?}}}}
`

func TestRealMailServer(t *testing.T) {
	tier.Medium(t)
	if os.Geteuid() != 0 {
		t.Skip("only root may start Exim as a server")
	}
	r := newRealServer(t, "exim4")
	r.write(t, "exim.conf", eximConfig)
	r.start(t, "-C {dir}/exim.conf -bdf")
	s, n := realSender("Größe\n"), backupFailed
	n.Cluster = "Büro"
	const user = "anna%40x.org:p%23w%2Fd%3F@"
	for pasted, want := range map[string]string{
		"smtp://" + user + "{plain}?to=a@x.org&skiptlsverify=yes":                   "",
		"smtps://" + user + "{secure}?to=b@x.org&skiptlsverify=yes&auth=Login":      "",
		"smtp://" + user + "{plain}?to=c@x.org,bad@x.org,d@x.org&skiptlsverify=yes": "refused the email: 550",
		"smtp://" + user + "{plain}?to=e@x.org":                                     "add &skiptlsverify=yes",
		"smtps://" + user + "{plain}?to=f@x.org":                                    "write smtp://",
		"smtp://anna:wrong@{plain}?to=g@x.org&skiptlsverify=yes":                    "refused the login: 535",
	} {
		expect(t, s, r.fill(pasted), n, want)
	}
	var got []string
	queued, _ := filepath.Glob(r.dir + "/spool/input/*-H")
	for _, name := range queued {
		header, _ := os.ReadFile(name)
		_, rest, _ := strings.Cut(string(header), " To: ")
		to, _, _ := strings.Cut(rest, "\n")
		got = append(got, strings.Trim(to, "<>"))
	}
	if slices.Sort(got); !slices.Equal(got, []string{"a@x.org", "b@x.org", "c@x.org", "d@x.org"}) {
		t.Errorf("the server has mails to %q", got)
	}
}
