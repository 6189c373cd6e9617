//go:build e2e && linux

package e2e

import (
	"archive/tar"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/manual"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// TestNetExamplesOfTheManual follows each page on a new cluster of mini, nas and pc. The reader sits at mini. Every example must succeed,
// and print what the page shows. The page's check in reader.txtar must succeed too. Package manual says how a page hands an example to another test.
func TestNetExamplesOfTheManual(t *testing.T) { followPages(t) }

// TestNetSlowExamplesOfTheManual does the same with the examples that take too long for CI.
func TestNetSlowExamplesOfTheManual(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	followPages(t)
}

// ownValues has, for each page, pairs of a word and of what the reader writes in its place.
var ownValues = map[string][]string{
	"alerts":         {"SERVER", "mini:4650", "ADDRESS", "anna@example.org", "hc-ping.com", "mini:4430"},
	"mac-night":      {"--on mac", "--on pc", "pmset", "echo", "schedule rm", "schedule rm --yes"},
	"machines":       {"cpu: 2, memory: 4Gi", "cpu: 0.5, memory: 256Mi"}, // the machines of a test may be small
	"queues":         {"JOB", "long"},
	"shared-folders": {"/volume1/media", "/mnt/nas/media", "/Volumes/media", "/mnt/media", "/home/anna/study", "/mnt/nas/study"},
}

func followPages(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "ffmpeg", "openssl", "python3", "rsync")
	for _, page := range pagesOfTheManual(t) {
		examples := slices.DeleteFunc(page.Examples(), func(e manual.Example) bool { return e.Test != t.Name() })
		if len(examples) == 0 {
			continue
		}
		name := strings.TrimSuffix(path.Base(page.Path), ".md")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			needNumpyFor(t, examples)
			mini := clusterOfTheReader(t)
			mini.patience *= 5 // some examples compute, and a task's low priority puts it behind the tests that run beside it
			mini.run(fmt.Sprintf("if [ -e prepare/%s.sh ]; then . prepare/%[1]s.sh; fi", name), "", 0)
			var printed strings.Builder
			for _, e := range examples {
				e.Text = strings.NewReplacer(ownValues[name]...).Replace(e.Text)
				printed.WriteString(mini.followAndCompare(e))
				mini.run("cd", "", 0)
			}
			mini.run(fmt.Sprintf("if [ -e check/%s.sh ]; then cat >printed; sh -ex check/%[1]s.sh </dev/null; fi", name), printed.String(), 0)
		})
	}
}

// needNumpyFor skips a test whose examples use numpy, if the system's Python lacks it. The reader's terminals have no other Python.
func needNumpyFor(t *testing.T, examples []manual.Example) {
	t.Helper()
	usesNumpy := slices.ContainsFunc(examples, func(e manual.Example) bool { return strings.Contains(e.Text, "numpy") })
	if !usesNumpy {
		return
	}
	output, err := exec.Command("/usr/bin/python3", "-c", "import numpy").CombinedOutput()
	if err != nil {
		t.Skipf("the examples need Debian's python3-numpy: %v\n%s", err, output)
	}
}

func pagesOfTheManual(t *testing.T) []manual.Page {
	t.Helper()
	pages, err := manual.Pages(os.DirFS(repo.Root))
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// ownExamples returns a function that hands out the text of the next example that has some words, among those that the manual gives to
// this test. The test fails if it leaves one out.
func ownExamples(t *testing.T) (example func(words string) string) {
	var left []manual.Example
	for _, page := range pagesOfTheManual(t) {
		left = append(left, page.Examples()...)
	}
	left = slices.DeleteFunc(left, func(e manual.Example) bool { return e.Test != t.Name() })
	t.Cleanup(func() {
		if len(left) > 0 && !t.Failed() && !t.Skipped() {
			t.Errorf("%s names this test, which does not run it", left[0].Place)
		}
	})
	return func(words string) string {
		t.Helper()
		i := slices.IndexFunc(left, func(e manual.Example) bool { return strings.Contains(e.Text, words) })
		if i < 0 {
			t.Fatalf("the manual gives this test no further example with %q", words)
		}
		text := left[i].Text
		left = slices.Delete(left, i, i+1)
		return text
	}
}

// clusterOfTheReader starts three machines that have the reader's programs, and returns the terminal of the one that has the files too.
func clusterOfTheReader(t *testing.T) userTerminal {
	var home strings.Builder
	archive := tar.NewWriter(&home)
	if err := cmp.Or(archive.AddFS(manual.ReaderFiles()), archive.Close()); err != nil {
		t.Fatal(err)
	}
	l, w := harness.LAN(t)
	terminals := threeTerminals(w)
	for name, u := range terminals {
		u.enter = append(u.enter, "SSL_CERT_FILE=/mnt/ca.pem") // prepare/alerts.sh makes it for its servers
		terminals[name] = u
	}
	mini := terminals["mini"]
	mini.enter = append(mini.enter, "RESTIC_PASSWORD=secret") // one example takes it from the environment
	mini.install(l.Exe)
	mini.run("tar -x --no-same-permissions; chmod -R u+rwx .; lanjobs init", home.String(), 0)
	for _, name := range []string{"nas", "pc"} {
		token := strings.TrimSpace(mini.run("lanjobs token create -q", "", 0))
		terminals[name].install(l.Exe)
		terminals[name].run("tar -x .local .config; chmod -R u+rwx .; lanjobs join mini --token "+token, home.String(), 0)
	}
	awaitThreeVoters(l)
	return mini
}

// followAndCompare follows an example, and checks the output that the page shows for it.
func (u userTerminal) followAndCompare(e manual.Example) string {
	u.t.Helper()
	if e.Output == "" {
		return u.follow(e)
	}
	printed := u.onScreen().follow(e)
	mustShow(u.t, variesInManual.ReplaceAllString(printed, "VARIES"), variesInManual.ReplaceAllString(e.Output, "VARIES"))
	return printed
}

// variesInManual matches what differs between two runs of an example.
var variesInManual = regexp.MustCompile(strings.Join([]string{
	`\b(mini|nas|pc)\b`,
	`\bj[0-9a-z]{6,8}\b`, // a job id
	`\b((Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?(\d{4}-\d\d-\d\d )?\d\d:\d\d(:\d\d)?\b`,
	`\b([\d.]+[dhms])+\b`,
	`\b[\d.]+ ([kMG]|[KMG]i)?B\b`,
}, "|"))

// follow does with an example what its reader does, and returns the output.
func (u userTerminal) follow(e manual.Example) string {
	u.t.Helper()
	u.t.Log(e.Place)
	switch {
	case e.IsJob:
		return u.tryJob(e)
	case e.IsTask:
		return u.tryTask(e.Text)
	case e.File != "":
		return u.run("cat >"+e.File+"; chmod +x "+e.File, e.Text, 0)
	case e.Language == "sh":
		return u.paste(e.Text, 0)
	default:
		u.t.Errorf("%s: this test cannot run a block of the kind %q; see package manual", e.Place, e.Language)
		return ""
	}
}

// tryTask runs a part of a task's script as a job.
func (u userTerminal) tryTask(script string) string {
	u.t.Helper()
	job := fmt.Sprintf("name: task\nrun: %q\n", script)
	if strings.Contains(script, "lanjobs task next") {
		job += "shards: {items: [a, b], size: 2}\n"
	}
	if strings.Contains(script, "$LANJOBS_GPU") {
		job += "resources: {gpu: 1}\n"
	}
	return u.run("lanjobs run -", job, 0)
}

// tryJob saves a job file under the name of its job, and runs it once. If it has parameters, the page or its check must run it.
func (u userTerminal) tryJob(e manual.Example) string {
	u.t.Helper()
	job := e.WholeJob()
	has := func(pattern string) bool { return regexp.MustCompile("(?m)" + pattern).MatchString(job) }
	name := regexp.MustCompile(`(?m)^name: *(\S+)`).FindStringSubmatch(job)[1]
	file := cmp.Or(e.File, name+".yaml")
	u.run("cat >"+file, job, 0)
	switch {
	case has(`^params:`):
		return ""
	case has(`^schedule:`):
		return u.run("lanjobs submit "+file+"; lanjobs schedule trigger "+name+" --wait", "", 0)
	default:
		return u.run("lanjobs run "+file, "", 0)
	}
}

// The examples for PowerShell need Windows. Here PowerShell only checks their syntax.
func TestPowerShellParsesTheExamplesOfTheManual(t *testing.T) {
	systemtest.NeedPrograms(t, "pwsh")
	for _, page := range pagesOfTheManual(t) {
		for _, e := range page.Examples() {
			if e.Language != "powershell" {
				continue
			}
			parse := exec.Command("pwsh", "-NoProfile", "-Command", "$null = [scriptblock]::Create([Console]::In.ReadToEnd())")
			parse.Stdin = strings.NewReader(e.Text)
			if out, err := parse.CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", e.Place, err, out)
			}
		}
	}
}
