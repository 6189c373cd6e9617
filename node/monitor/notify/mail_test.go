package notify

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"mime"
	"net"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
)

// postbox is a mail server without TLS. It knows the user anna with the password s3cret. It refuses bad@ permanently, and late@ once.
type postbox struct {
	mechanisms string
	mu         sync.Mutex
	mails      []*mail.Message
	delayed    bool
}

func (p *postbox) talk(conn net.Conn) {
	c := textproto.NewConn(conn)
	ask := func(question string) string {
		_ = c.PrintfLine("%s", question)
		text, _ := c.ReadLine()
		return text
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	begun := false
	for reply := "220 hello"; ; {
		command := ask(reply)
		reply = "250 ok"
		p.mu.Lock()
		switch word, _, _ := strings.Cut(command, " "); {
		case word == "EHLO":
			reply = "250-hello\r\n250 AUTH " + p.mechanisms
		case command == "AUTH LOGIN" && strings.Contains(p.mechanisms, "LOGIN"):
			reply = "235 ok"
			if user, password := ask("334 VXNlcm5hbWU6"), ask("334 UGFzc3dvcmQ6"); user != encode("anna") || password != encode("s3cret") {
				reply = "535 not accepted: " + password
			}
		case command == "AUTH PLAIN "+encode("\x00anna\x00s3cret") && strings.Contains(p.mechanisms, "PLAIN"):
			reply = "235 ok"
		case command == "AUTH XOAUTH2 "+encode("user=anna\x01auth=Bearer s3cret\x01\x01"):
			reply = "235 ok"
		case strings.HasPrefix(command, "AUTH XOAUTH2 "):
			reply = "501 the answer must be empty"
			if ask("334 "+encode(`{"status":"401"}`)) == "" {
				reply = "535 expired"
			}
		case word == "AUTH":
			reply = "535 not accepted: " + command
		case word == "MAIL" && begun:
			reply = "503 nested MAIL command"
		case word == "MAIL" || word == "RSET":
			begun = word == "MAIL"
		case word == "RCPT" && strings.Contains(command, "bad@"):
			reply = "550 no such user"
		case word == "RCPT" && strings.Contains(command, "late@") && !p.delayed:
			reply, p.delayed = "450 try later", true
		case word == "QUIT":
			reply = "421 busy" // the mails are accepted all the same
		case word == "DATA":
			_ = c.PrintfLine("354 go on")
			text, _ := c.ReadDotBytes()
			m, _ := mail.ReadMessage(strings.NewReader(string(text)))
			p.mails, begun = append(p.mails, m), false
		}
		p.mu.Unlock()
		if command == "" {
			return
		}
	}
}

func (p *postbox) received() (to []string, mails []*mail.Message) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.mails {
		to = append(to, strings.Trim(m.Header.Get("To"), "<>"))
	}
	slices.Sort(to)
	return to, slices.Clone(p.mails)
}

func TestMail(t *testing.T) {
	p := &postbox{}
	pasted := "smtp://" + serve(t, p.talk) + "?requirestarttls=no&toaddresses=anna+lan@example.org&fromaddress=nas@example.org"
	n := backupFailed
	n.Cluster = "Büro"
	expect(t, realSender("Größe <b>\n.\n"), pasted, n, "")
	expect(t, realSender("Größe <b>\n.\n"), pasted+"&usehtml=yes", n, "")
	_, mails := p.received()
	if len(mails) != 2 {
		t.Fatalf("%d mails", len(mails))
	}
	h := mails[0].Header
	subject, _ := new(mime.WordDecoder).DecodeHeader(h.Get("Subject"))
	if subject != "Büro: backup failed, exit 12 on nas" || h.Get("To") != "<anna+lan@example.org>" || h.Get("From") != `"lanjobs" <nas@example.org>` {
		t.Errorf("the header is %q", h)
	}
	if text, _ := io.ReadAll(mails[0].Body); !strings.Contains(string(text), "  Größe <b>\n  .\nRun it again") {
		t.Errorf("the text is\n%s", text)
	}
	if text, _ := io.ReadAll(mails[1].Body); !strings.Contains(string(text), "&lt;b&gt;") {
		t.Errorf("the HTML is\n%s", text)
	}
	expect(t, realSender(""), strings.Replace(pasted, "requirestarttls=no&", "", 1), n, "offers no encryption")
	expect(t, realSender(""), strings.Replace(pasted, "smtp:", "smtps:", 1), n, "write smtp://")
}

func TestMailLogin(t *testing.T) {
	for _, mechanisms := range []string{"PLAIN", "LOGIN", "LOGIN PLAIN"} {
		rest := "@" + serve(t, (&postbox{mechanisms: mechanisms}).talk) + "?to=anna@example.org&requirestarttls=no"
		expect(t, realSender(""), "smtp://anna:s3cret"+rest, aTest, "")
		if got := said(t, realSender(""), "smtp://anna:wrongword"+rest, aTest); !strings.Contains(got, "535") || !strings.HasSuffix(got, hidden+" ") {
			t.Errorf("%s: a wrong password gives %q", mechanisms, got)
		}
	}
}

func TestMailURLChoosesTheMechanism(t *testing.T) {
	rest := "@" + serve(t, (&postbox{mechanisms: "PLAIN XOAUTH2"}).talk) + "?to=anna@example.org&requirestarttls=no"
	expect(t, realSender(""), "smtp://anna:s3cret"+rest+"&auth=OAuth2", aTest, "")
	expect(t, realSender(""), "smtp://anna:wrongword"+rest+"&auth=oauth2", aTest, "535 expired")
	expect(t, realSender(""), "smtp://anna:wrongword"+rest+"&auth=none", aTest, "")
	expect(t, realSender(""), "smtp://anna:s3cret"+rest+"&auth=login", aTest, "535") // PLAIN would succeed
}

func TestMailAddresses(t *testing.T) {
	p := &postbox{}
	expect(t, realSender(""), "smtp://"+serve(t, p.talk)+"?requirestarttls=no&from=nas+jobs&to=root,a+b@x.org,%20c%2Bd@x.org", aTest, "")
	to, mails := p.received()
	if !slices.Equal(to, []string{"a+b@x.org", "c+d@x.org", "root@localhost"}) {
		t.Fatalf("mails went to %q", to)
	}
	if from := mails[0].Header.Get("From"); from != `"lanjobs" <nas+jobs@localhost>` {
		t.Errorf("the mail is from %q", from)
	}
}

func TestMailOptions(t *testing.T) {
	pasted := "smtp://" + serve(t, (&postbox{}).talk) + "?requirestarttls=no&to=a@x.org&"
	for _, option := range []string{"Subject=a", "title=a", "timeout=5s", "clienthost=auto", "encryption=None", "starttls=no", "useStartTLS=no", "skiptlsverify=yes"} {
		expect(t, realSender(""), pasted+option, aTest, "")
	}
	for _, option := range []string{"auth=magic", "usehtml=perhaps", "from=", "colour=red"} {
		expect(t, realSender(""), pasted+option, aTest, "this URL is not accepted")
	}
}

func TestEachAddressGetsAMailOnce(t *testing.T) {
	p := &postbox{}
	ch := task.Channel{URL: task.SecretURL("smtp://" + serve(t, p.talk) + "?requirestarttls=no&to=a@x.org,bad@x.org,late@x.org,d@x.org")}
	s := realSender("")
	for try, want := range [][]string{{"a@x.org", "d@x.org"}, {"a@x.org", "d@x.org", "late@x.org"}} {
		err := s.Notify(t.Context(), ch, backupFailed)
		partly, ok := errors.AsType[*task.PartlyDeliveredError](err)
		final := ok && partly.IsFinal
		problem := []string{"recipient 3 of 4: 127.0.0.1 refused the email: 450", "recipient 2 of 4: 127.0.0.1 refused the email: 550"}[try]
		if to, _ := p.received(); !slices.Equal(to, want) || err == nil || !strings.Contains(err.Error(), problem) || final != (try == 1) {
			t.Errorf("try %d: mails to %q; final: %v; %v", try, to, final, err)
		}
	}
}

func TestSilentMailServerIsHungUpOn(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	ended := make(chan error, 1)
	server := serve(t, func(c net.Conn) {
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		_, _ = io.WriteString(c, "220 hello\r\n")
		_, _ = textproto.NewConn(c).ReadLine()
		cancel(context.DeadlineExceeded)
		_, err := c.Read(make([]byte, 1))
		ended <- err
	})
	err := realSender("").Notify(ctx, task.Channel{URL: task.SecretURL("smtp://" + server + "?to=a@x.org")}, aTest)
	if err == nil || !strings.Contains(err.Error(), "did not answer") {
		t.Errorf("the error is %v", err)
	}
	if err := <-ended; !errors.Is(err, io.EOF) {
		t.Errorf("the connection stayed open: %v", err)
	}
}
