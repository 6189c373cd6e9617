//go:build e2e && linux

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"html"
	"io"
	"io/fs"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Each secret begins with one of these words. Only that of the env file must stay out of the ledger, which stores the others with the job.
const (
	anySecret  = "hunter2"
	fileSecret = "hunter2file"
)

// leakyJob gets a secret in each way that lanjobs offers. Its first task prints them in many ways and fails, and the second succeeds.
const leakyJob = `name: upload
params: {api_token: {}}
env: {DATABASE: "postgres://me:hunter2url@nas/db"}
env_files: [ENV_FILE]
placement: {require: [node=a]}
shards: 2
retry: {attempts: 1}
results: ["dump-${LANJOBS_SHARD}.sql"]
notify: chat
shell: bash
run: |
  if [ "$LANJOBS_SHARD" = 1 ]; then
    echo "$DB_PASSWORD" | tee dump-1.sql
    lanjobs task output site "$SITE_PASSWORD"
    exit
  fi
  env | grep hunter | sed 's/^/env: /'
  printf '%q\n' "$ODD" "$DB_PASSWORD" >&2
  echo "$DATABASE" | cut -d: -f3 | cut -d@ -f1
  echo "$DB_PASSWORD" | grep --color=always file
  lanjobs task progress "1/2 with $DB_PASSWORD"
  set -x
  false --password "$SITE_PASSWORD" --db "$DB_PASSWORD" "$ODD" "$LANJOBS_PARAM_API_TOKEN"
`

func TestProcNoSecretOfAJobLeaves(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a", "b")
	a, b := l.Node("a"), l.Node("b")
	alerts := listenForAlerts(l, a)
	envFile := filepath.Join(l.Dir, "db.env")
	l.Write(envFile, "DB_PASSWORD="+fileSecret+"\nODD=hunter2file's \"hunter2file\\x\" $y\n")
	file := l.JobFile("upload", strings.Replace(leakyJob, "ENV_FILE", envFile, 1))
	values := []string{"api_token=hunter2param", "--set", "env.SITE_PASSWORD=hunter2env"}

	id, note, _ := l.CLI(a, "", append([]string{"submit", file}, values...)...)
	id = strings.TrimSpace(id)
	if !strings.Contains(note, "viewers get no output") {
		t.Fatalf("submit says %q, want that viewers get no output", note)
	}
	l.Ends(a, id, task.JobFailed, harness.Patience)
	l.Must(a, append([]string{"run", "--name", "nightly", "--schedule", "24h", file}, values...)...)
	l.CLI(a, "", "schedule", "trigger", "nightly", "--wait")
	run := l.Job(a, "nightly")
	l.WaitFor(2*harness.Patience, "both jobs have sent their cause", func() bool { return strings.Count(alerts(), "--db ${DB_PASSWORD}") >= 2 })
	if tail := l.Attempts(a, string(run.ID))[0].Tail; !strings.Contains(tail, "--db ${DB_PASSWORD}") {
		t.Errorf("the scheduled run has the tail %q, want the masked one of its job", tail)
	}

	refuse := func(where, text, secret string) {
		t.Helper()
		if at := strings.Index(text, secret); at >= 0 {
			t.Errorf("%s has a secret: %q", where, text[max(at-80, 0):min(at+40, len(text))])
		}
	}
	refuse("an alert", alerts(), anySecret)
	refuse("the audit log", l.Must(b, "events", "--audit", "-o", "json"), anySecret)
	l.Becomes(b, string(run.ID), task.JobFailed)
	for _, n := range l.Nodes {
		n.Check(filepath.WalkDir(filepath.Join(n.Dir, "raft"), func(path string, _ fs.DirEntry, err error) error {
			content, _ := os.ReadFile(path) // a folder has none
			refuse(path, string(content), fileSecret)
			return err
		}))
	}
	viewer := login(l, "viewer", "viewer", b, a)
	script := newPerson(l, "script")
	pem := filepath.Join(script.dir, "pem")
	script.want(0, "", l.Must(a, "token", "create", "-q", "--role", "viewer"), "login", b.Peer, "--token-file", "-", "--pem", pem)
	for path, answer := range readAllRoutes(l, b, pem, id, string(run.ID), "upload", "nightly") {
		refuse("GET "+path, answer, anySecret)
	}
	pages := readAllPages(viewer)
	for path, page := range pages {
		refuse("the page "+path, page, anySecret)
	}
	for _, path := range []string{"/jobs/" + id, "/jobs/" + id + "/main/0", "/jobs/" + string(run.ID)} {
		if !strings.Contains(pages[path], "has secrets, so a viewer") {
			t.Errorf("the page %s does not say why it has no output", path)
		}
	}
	viewer.want(4, "has secrets", "", "logs", id)
	viewer.want(0, "${DB_PASSWORD}", "", "show", id)

	l.Want(a, 0, "--password hunter2env --db "+fileSecret, "logs", id+"/main/0")
	l.Want(a, 0, "hunter2env", "show", id+"/main/1", "-o", "json")
	l.Want(a, 0, fileSecret, "logs", string(run.ID))
	l.CLI(a, "", "get", id)
	dump, err := os.ReadFile(filepath.Join(l.Dir, "dump-1.sql"))
	if string(dump) != fileSecret+"\n" {
		t.Errorf("got the result %q (%v), want it as it was written", dump, err)
	}
}

// listenForAlerts adds the channel chat, and returns a function that returns all its messages so far.
func listenForAlerts(l *harness.Lab, n *harness.Member) func() string {
	var mu sync.Mutex
	var messages strings.Builder
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		_, _ = io.Copy(&messages, r.Body)
	}))
	l.T.Cleanup(hook.Close)
	l.Must(n, "alerts", "channel", "add", "chat", hook.URL)
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		return messages.String()
	}
}

func readBody(l *harness.Lab, client *http.Client, url string) string {
	l.T.Helper()
	reply, err := client.Get(url)
	if err != nil {
		l.T.Fatal(err)
	}
	defer reply.Body.Close()
	body, _ := io.ReadAll(reply.Body) // a part is searched too
	return string(body)
}

// readAllRoutes returns what a login gets from each GET route of the API, by path. It asks for each of refs, and for both of their tasks.
// None of the requests yields a result file, which a job publishes on purpose.
func readAllRoutes(l *harness.Lab, at *harness.Member, pem string, refs ...string) map[string]string {
	certificate, err := tls.LoadX509KeyPair(filepath.Join(pem, "cert.pem"), filepath.Join(pem, "key.pem"))
	authority, readErr := os.ReadFile(filepath.Join(pem, "ca.pem"))
	at.Check(err, readErr)
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool(), ServerName: "lanjobs"}
	config.RootCAs.AppendCertsFromPEM(authority)
	client := &http.Client{Timeout: harness.Patience, Transport: &http.Transport{TLSClientConfig: config}}
	defer client.CloseIdleConnections()
	var routes struct{ Paths map[string]map[string]any }
	at.Check(json.Unmarshal([]byte(readBody(l, client, "https://"+at.Peer+apitype.GetOpenAPI.Path)), &routes))
	answers := map[string]string{}
	for pattern, methods := range routes.Paths {
		if methods["get"] == nil {
			continue
		}
		for _, ref := range refs {
			for _, shard := range []string{"0", "1"} {
				path := strings.NewReplacer("{ref}", ref, "{stage}", "main", "{n}", shard, "{k}", "0").Replace(pattern)
				for _, query := range []string{"", "?attempts=1&why=1&items=1", "?q=hunter", "?stream=stderr&partial=1"} {
					if _, isKnown := answers[path+query]; !isKnown {
						answers[path+query] = readBody(l, client, "https://"+at.Peer+path+query)
					}
				}
			}
		}
	}
	if !strings.Contains(answers["/v1/dead"], "${DB_PASSWORD}") {
		l.T.Errorf("got %q for /v1/dead, want a masked tail", answers["/v1/dead"])
	}
	return answers
}

// readAllPages returns each page of the dashboard to which a person finds a link, by path. It leaves out result files.
func readAllPages(p *person) map[string]string {
	ui := p.follow("ui", "--print")
	ui.waits("/in?t=")
	entry := regexp.MustCompile(`(http://[\d.:]+)/in\S+`).FindStringSubmatch(ui.String())
	jar, _ := cookiejar.New(nil) // it never fails
	client := &http.Client{Timeout: harness.Patience, Jar: jar}
	readBody(p.lab, client, entry[0])
	link := regexp.MustCompile(`href="(/[^"#]*)`)
	isResult := regexp.MustCompile(`/file\b|/results/download`)
	pages := map[string]string{}
	for queue := []string{"/"}; len(queue) > 0; queue = queue[1:] {
		path := queue[0]
		if _, isKnown := pages[path]; isKnown || isResult.MatchString(path) || strings.Count(path, "&") > 1 {
			continue
		}
		pages[path] = readBody(p.lab, client, entry[1]+path)
		for _, found := range link.FindAllStringSubmatch(pages[path], -1) {
			queue = append(queue, html.UnescapeString(found[1]))
		}
		if isJob, _ := filepath.Match("/jobs/*", path); isJob && !strings.Contains(path, "?") { // a viewer may type these
			for _, more := range []string{"/output", "/output/download", "/items/download", "/search?q=hunter", "/main/0", "/main/0/more", "/main/1", "/main/1/download"} {
				queue = append(queue, path+more)
			}
		}
	}
	return pages
}
