//go:build e2e && linux

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
)

// stepsForTheReadme stands in for sleep, so that the README's count takes no time, and pc is always lost at the same point of it:
// there, the step after the third checkpoint never ends.
const stepsForTheReadme = `#!/bin/sh
[ "$LANJOBS_NODE" = pc ] || exit 0
echo >>/tmp/steps
[ "$(wc -l </tmp/steps)" -le 3 ] || exec /bin/sleep 600
`

// The test follows two sections of the README on new machines: the set-up, and then the job that survives.
func TestNetReadmeAtDefaultTempo(t *testing.T) {
	followReadme(t, "A job survives a lost machine", func(terminals map[string]userTerminal) {
		for _, terminal := range terminals {
			terminal.run("cat >.local/bin/sleep; chmod +x .local/bin/sleep", stepsForTheReadme, 0)
		}
		terminals["mini"].run("mkdir logs; cd logs; cat >count.yaml", repo.ReadText(t, repo.Root, "testdata", "jobs", "count.yaml"), 0)
	})
}

// The test types the README's first examples on the cluster that its set-up makes.
func TestNetReadmeExamples(t *testing.T) {
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	mini := followReadme(t, "Examples", func(terminals map[string]userTerminal) {
		terminals["mini"].run(`mkdir logs; cd logs
			ffmpeg -nostdin -v error -f lavfi -i testsrc2=160x90:10:d=1 -f lavfi -i sine=d=1 -preset ultrafast -crf 5 -c:a aac holiday.mov
			ffmpeg -nostdin -v error -f lavfi -i sine=d=1 a.wav; cp a.wav b.wav
			echo '#!/bin/sh' >backup.sh; chmod +x backup.sh`, "", 0)
	})
	mini.run("for result in holiday-small.mp4 a.mp3 b.mp3; do ffprobe -v error $result; done", "", 0)
}

// Each line of the logs of followReadme is one word, which stands for an address.
func TestNetReadmePipeline(t *testing.T) {
	mini := followReadme(t, "A pipeline", func(terminals map[string]userTerminal) { terminals["mini"].run("mkdir logs; cd logs", "", 0) })
	mini.run(`sort *.log | uniq -c | sort -rn | cmp - visitors.txt && test ! -e "day 1.log.ips"`, "", 0)
}

// variesInReadme matches the machine that happened to get a task, and the size of a file.
var variesInReadme = regexp.MustCompile(`\bnas\b|[\d.]+ [kM]B`)

// followReadme follows the README's set-up on three new machines, and then the section with a heading. Before that, prepare adds what the section
// needs, and leaves mini in the folder with the reader's files. followReadme returns the terminal of mini.
// The words after a block's backticks say what it is:
//
//	sh on NAME…          commands for each of these machines, which must succeed at a terminal
//	sh on mini, lose pc  a command with -v, during which the cable of pc is pulled
//	yaml file NAME       a file to save on mini, beside some logs
//	text                 lines that the previous commands have printed
func followReadme(t *testing.T, heading string, prepare func(terminals map[string]userTerminal)) userTerminal {
	blocks := codeBlocks(t, readmeSection(t, "Set up three machines")+readmeSection(t, heading))
	l, w := harness.LAN(t)
	terminals := threeTerminals(w)
	for _, terminal := range terminals {
		terminal.install(l.Exe)
	}
	prepare(terminals)
	mini, pc := terminals["mini"], terminals["pc"]
	mini.run(`for n in 1 2 3 4 5 6; do seq ${n}000 >"day $n.log"; done`, "", 0)
	tooEarly, _, _ := strings.Cut(pc.run("lanjobs join mini", "", 6), "\n")
	if !strings.Contains(tooEarly, "lanjobs init") {
		t.Errorf("before any init, join begins with %q", tooEarly)
	}

	var printed string
	for _, b := range blocks {
		switch words := strings.Fields(b.kind); {
		case strings.HasPrefix(b.kind, "sh on ") && strings.HasPrefix(b.text, "lanjobs join"):
			for _, name := range words[2:] {
				joinByCode(l, terminals[name], b.text, mini)
			}
			awaitThreeVoters(l)
		case b.kind == "sh on mini, lose pc":
			job := mini.start(l, b.text)
			l.WaitFor(harness.Patience, "pc is in its fourth step, and mini has shown the third", func() bool {
				return pc.run("touch /tmp/steps; wc -l </tmp/steps", "", 0) == "4\n" && strings.Contains(job.output(), "step 3 on pc")
			})
			w.Cut(l.Node("pc"))
			printed = job.wait()
			if steps := regexp.MustCompile(`(?m)^step \d`).FindAllString(printed, -1); len(steps) != 6 {
				t.Errorf("each of the six steps must run once: %q", steps)
			}
		case strings.HasPrefix(b.kind, "sh on "):
			for _, name := range words[2:] {
				printed = terminals[name].onScreen().paste(b.text, 0)
			}
		case strings.HasPrefix(b.kind, "yaml file ") && len(words) == 3:
			mini.run("cat >"+words[2], b.text, 0)
		case b.kind == "text":
			mustShow(t, printed, variesInReadme.ReplaceAllString(b.text, "…"))
		default:
			t.Fatalf("the test does not know blocks of the kind %q:\n%s", b.kind, b.text)
		}
	}
	mini.run(`for n in 1 2 3 4 5 6; do gzip -dc "day $n.log.gz" | cmp - "day $n.log"; done`, "", 0)
	return mini
}

// readmeSection returns the text below a heading of the README.
func readmeSection(t *testing.T, heading string) string {
	_, section, found := strings.Cut(repo.ReadText(t, repo.Root, "README.md"), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("the README has no section %q", heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}

// joinByCode types a join command, and approves its code at a member.
func joinByCode(l *harness.Lab, joiner userTerminal, command string, member userTerminal) {
	join := joiner.start(l, command)
	approve := join.await("join shows a code", `lanjobs approve \w{4}-\w{4}`)
	member.run(approve+" --yes", "", 0) // at a terminal, it would ask
	join.wait()
}

// runningCommand is a command that goes on while the test types in other terminals.
type runningCommand struct {
	lab      *harness.Lab
	terminal userTerminal
}

// start types a line that ends with a line break, and does not wait for it. A terminal has one such command at a time.
func (u userTerminal) start(l *harness.Lab, line string) runningCommand {
	u.run(": >/tmp/running; { "+line+" echo ended; } >/tmp/running 2>&1 &", "", 0)
	return runningCommand{l, u}
}

func (c runningCommand) output() string { return c.terminal.run("cat /tmp/running", "", 0) }

// await returns the first match of a pattern, as soon as the output has one.
func (c runningCommand) await(what, pattern string) (found string) {
	c.lab.WaitFor(harness.Patience, what, func() bool {
		found = regexp.MustCompile(pattern).FindString(c.output())
		return found != ""
	})
	return found
}

// wait returns the output once the command has succeeded.
func (c runningCommand) wait() string {
	c.await("the command succeeds", `(?m)^ended$`)
	return c.output()
}
