//go:build e2e && linux

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/manual"
	"lanjobs/task/system/systemtest"
)

const otherToolsPage = "docs/guides/other-tools.md"

func TestNetGuideWithQuickTools(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "make", "ninja", "cc", "xargs", "parallel", "python3")
	_, mini := clusterForTools(t)
	followToolSections(t, mini)
}

func TestNetGuideWithSlowTools(t *testing.T) {
	dask := os.Getenv("LANJOBS_DASK")
	if dask == "" {
		t.Skip("set LANJOBS_DASK to a conda environment with dask-jobqueue, or run: bash .ci/run other-tools")
	}
	t.Parallel()
	systemtest.NeedPrograms(t, "snakemake", "mpirun")
	l, mini := clusterForTools(t)
	// The machines have their own /tmp and /home, so they find the environment only in their share.
	output, err := exec.Command("cp", "-a", dask, filepath.Join(l.Dir, "mnt", "conda")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	mini.patience *= 5 // each step starts a large Python program
	followToolSections(t, mini)
}

// clusterForTools starts mini, nas and pc, which share /mnt, and returns the terminal of mini.
func clusterForTools(t *testing.T) (*harness.Lab, userTerminal) {
	l, w := harness.LAN(t)
	terminals := threeTerminals(w)
	mini := terminals["mini"]
	// A step without HOME finds its home folder in the user database.
	const setHome = `sed '/^nobody:/s|:[^:]*\(:[^:]*\)$|:/home/me\1|' /etc/passwd >/run/passwd; chmod 644 /run/passwd; mount --bind /run/passwd /etc/passwd`
	if output, code := l.Command(slices.Concat(mini.enterAsRoot, []string{"sh", "-ec", setHome})...); code != 0 {
		t.Fatalf("cannot set the home folder: exit %d: %s", code, output)
	}
	mini.install(l.Exe)
	mini.run("lanjobs init --slots 4", "", 0)
	for _, name := range []string{"nas", "pc"} {
		token := strings.TrimSpace(mini.run("lanjobs token create -q", "", 0))
		terminals[name].install(l.Exe)
		terminals[name].run("lanjobs join mini --slots 4 --token "+token, "", 0)
	}
	awaitThreeVoters(l)
	return l, mini
}

// toolSection is the part of the guide about one tool.
type toolSection struct {
	name  string // the first word of its heading, in lower case
	steps []toolStep
}

// toolStep is an example, and the output that the guide shows directly below it.
type toolStep struct {
	manual.Example
	shown string
}

// toolSections returns the sections that have examples for the test.
func toolSections(t *testing.T) (sections []toolSection) {
	pages := pagesOfTheManual(t)
	page := pages[slices.IndexFunc(pages, func(p manual.Page) bool { return p.Path == otherToolsPage })]
	examples := page.Examples()
	page.Blocks = slices.DeleteFunc(page.Blocks, func(b manual.Block) bool { return b.Form == manual.Comment })
	for i, block := range page.Blocks {
		if block.Form == manual.Heading && strings.HasPrefix(block.Lines[0], "## ") {
			name := strings.ToLower(strings.Fields(block.Lines[0])[1])
			sections = append(sections, toolSection{name: name})
		}
		isExample := block.Form == manual.Code && len(examples) > 0 && block.Text() == examples[0].Text
		if !isExample {
			continue
		}
		step := toolStep{Example: examples[0]}
		examples = examples[1:]
		if i+1 < len(page.Blocks) && page.Blocks[i+1].Kind == "text" {
			step.shown = page.Blocks[i+1].Text()
		}
		if step.Test == t.Name() {
			last := &sections[len(sections)-1]
			last.steps = append(last.steps, step)
		}
	}
	return slices.DeleteFunc(sections, func(s toolSection) bool { return len(s.steps) == 0 })
}

// followToolSections follows each section in a shared folder of its own, between its scripts in testdata/other-tools.txtar.
func followToolSections(t *testing.T, mini userTerminal) {
	archive, err := txtar.ParseFile("testdata/other-tools.txtar")
	if err != nil {
		t.Fatal(err)
	}
	scripts := map[string]string{}
	for _, file := range archive.Files {
		scripts[file.Name] = string(file.Data)
	}
	for _, section := range toolSections(t) {
		t.Run(section.name, func(t *testing.T) {
			u := mini
			u.t = t
			u.run("mkdir /mnt/"+section.name+"; cd /mnt/"+section.name+"\n"+scripts["prepare.sh"]+scripts["prepare/"+section.name+".sh"], "", 0)
			if section.name == "dask" {
				u.enter = append(slices.Clone(u.enter), "PATH=/mnt/conda/bin:/home/me/.local/bin:/usr/bin:/bin")
			}
			var typed strings.Builder
			for _, step := range section.steps {
				mustShow(t, u.follow(step.Example), step.shown)
				if step.File == "" {
					typed.WriteString(step.Text)
				}
			}
			u.run("cat >/tmp/typed", typed.String(), 0)
			u.run("cat >/tmp/check; bash -ex /tmp/check </dev/null", scripts["helpers.sh"]+scripts["check/"+section.name+".sh"]+scripts["check.sh"], 0)
		})
	}
}
