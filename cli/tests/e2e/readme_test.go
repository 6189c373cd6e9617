//go:build e2e && linux

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// The test follows the README's section "Three machines, one job" on new machines. The words after a block's backticks say what it is:
//
//	sh on NAME…      commands for each of these machines, which must succeed
//	yaml file NAME   a file to save on pc, beside some logs
//	text             lines that the previous commands have printed
func TestNetReadmeAtDefaultTempo(t *testing.T) {
	_, section, _ := strings.Cut(repo.ReadText(t, repo.Root, "README.md"), "\n## Three machines, one job\n")
	section, _, _ = strings.Cut(section, "\n## ")
	l, w := harness.LAN(t)
	terminals := threeTerminals(w)
	for _, terminal := range terminals {
		terminal.install(l.Exe)
	}
	pc := terminals["pc"]
	tooEarly, _, _ := strings.Cut(pc.run("lanjobs join mini", "", 6), "\n")
	if !strings.Contains(tooEarly, "lanjobs init") {
		t.Errorf("before any init, join begins with %q", tooEarly)
	}

	var printed string
	for _, b := range codeBlocks(t, section) {
		switch words := strings.Fields(b.kind); {
		case strings.HasPrefix(b.kind, "sh on ") && strings.HasPrefix(b.text, "lanjobs join"):
			for _, name := range words[2:] {
				joinByCode(l, terminals[name], b.text, terminals["mini"])
			}
			awaitThreeVoters(l)
		case strings.HasPrefix(b.kind, "sh on "):
			for _, name := range words[2:] {
				printed = terminals[name].paste(b.text, 0)
			}
		case strings.HasPrefix(b.kind, "yaml file ") && len(words) == 3:
			pc.run("mkdir logs; cd logs; for n in 1 2 3 4 5 6; do seq ${n}000 >\"day $n.log\"; done; cat >"+words[2], b.text, 0)
		case b.kind == "text":
			mustShow(t, printed, b.text)
		default:
			t.Fatalf("the test does not know blocks of the kind %q:\n%s", b.kind, b.text)
		}
	}
	pc.run(`for n in 1 2 3 4 5 6; do gzip -dc "day $n.log.gz" | cmp - "day $n.log"; done`, "", 0)
}

// joinByCode types a join command, and approves its code at a member.
func joinByCode(l *harness.Lab, joiner userTerminal, command string, member userTerminal) {
	joiner.run("touch /tmp/join; { "+command+" echo ended; } >/tmp/join 2>&1 &", "", 0)
	await := func(what, pattern string) (found string) {
		l.WaitFor(harness.Patience, what, func() bool {
			found = regexp.MustCompile(pattern).FindString(joiner.run("cat /tmp/join", "", 0))
			return found != ""
		})
		return found
	}
	member.run(await("join shows a code", `lanjobs approve \w{4}-\w{4}`)+" --yes", "", 0) // at a terminal, it would ask
	await("join succeeds", `(?m)^ended$`)
}
