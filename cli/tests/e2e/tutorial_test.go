//go:build e2e && linux

package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// TestNetTutorial follows docs/tutorial.md on three new machines. The words after a block's backticks say what the block is:
//
//	sh                commands for mini, which must succeed
//	sh fails          the same, but they must end with exit code 1
//	sh file NAME      a file to save on mini
//	text              lines that the previous commands have printed
//	text paste NAME…  what each of these machines prints when it gets the installer line of the previous commands
//	text phone        lines of the next alert
//
// The test changes only the URL of the alert service, to that of a stand-in.
func TestNetTutorial(t *testing.T) {
	t.Parallel()
	blocks := codeBlocks(t, repo.ReadText(t, repo.Root, "docs/tutorial.md"))
	l, w := harness.LAN(t)
	terminals := threeTerminals(w)
	mini := terminals["mini"].onScreen()
	terminals["mini"].install(l.Exe)
	service, messages := fakeNtfy(w)

	const topic = "https://ntfy.sh/YOUR-TOPIC"
	var printed string
	var alerted bool
	for _, b := range blocks {
		switch words := strings.Fields(b.kind); {
		case b.kind == "sh" && strings.Contains(b.text, topic):
			printed = mini.paste(strings.ReplaceAll(b.text, topic, harness.ShellQuote(service)), 0)
			nextMessage(t, messages) // the test message
		case b.kind == "sh":
			printed = mini.paste(b.text, 0)
		case b.kind == "sh fails":
			printed = mini.paste(b.text, 1)
		case strings.HasPrefix(b.kind, "sh file ") && len(words) == 3:
			mini.run("cat >"+words[2], b.text, 0)
		case b.kind == "text":
			mustShow(t, printed, b.text)
		case strings.HasPrefix(b.kind, "text paste "):
			installer := regexp.MustCompile(`(?m)^sh -c .*`).FindString(printed)
			for _, name := range words[2:] {
				mustShow(t, terminals[name].onScreen().paste(installer, 0), strings.ReplaceAll(b.text, "as "+words[2], "as "+name))
			}
			awaitThreeVoters(l)
		case b.kind == "text phone":
			mustShow(t, nextMessage(t, messages), b.text)
			alerted = true
		default:
			t.Fatalf("the test does not know blocks of the kind %q:\n%s", b.kind, b.text)
		}
	}
	if !alerted {
		t.Error("the tutorial shows no alert")
	}
}

// fakeNtfy starts a stand-in for ntfy on the network's bridge. It returns the URL of a topic, and each message with its title.
func fakeNtfy(w *harness.Network) (string, <-chan string) {
	var port net.Listener
	w.OnBridge(func() (err error) {
		port, err = net.Listen("tcp4", w.Addr(254).String()+":0")
		return err
	})
	messages := make(chan string, 100) // when it is full, requests hang
	server := &http.Server{Handler: http.HandlerFunc(func(reply http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		messages <- r.Header.Get("Title") + "\n" + string(body)
		fmt.Fprint(reply, "{}")
	})}
	go func() { _ = server.Serve(port) }()
	w.Lab.T.Cleanup(func() { _ = server.Close() })
	return fmt.Sprintf("ntfy://%s/topic?scheme=http", port.Addr()), messages
}

func nextMessage(t *testing.T, messages <-chan string) (text string) {
	t.Helper()
	select {
	case text = <-messages:
		t.Logf("the phone shows:\n%s", text)
	case <-time.After(harness.Patience):
		t.Fatal("no message has reached the phone")
	}
	return text
}
