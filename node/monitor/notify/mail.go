package notify

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"html"
	"io"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/mail"
	"net/textproto"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	mailconfig "github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"

	"lanjobs/task"
)

// mail sends one mail to each address that does not have the message yet. A refused address does not keep the mail from the others.
func (s *Sender) mail(ctx context.Context, pasted string, to *url.URL, n *task.Notification, m message) error {
	server, err := newMailServer(pasted, to)
	if err != nil {
		return err
	}
	session, err := server.open(ctx)
	if err != nil {
		return err
	}
	defer session.close()
	var refused error
	delivered, final := false, true
	for i, address := range server.ToAddresses {
		id := mailID(n, pasted, address, server.FromAddress)
		if s.mailed.has(id) {
			delivered = true
			continue
		}
		err := session.send(address, compose(server.Config, address, id, m, s.clock.Wall().In(s.zone)))
		reply, answered := errors.AsType[*textproto.Error](err)
		switch {
		case err == nil:
			delivered = true
			s.mailed.add(id)
		case !answered:
			return server.failed(ctx, "the email", err)
		default:
			final = final && reply.Code >= 500
			if refused == nil { // everybody may read the error, so it names the address by its number
				refused = server.failed(ctx, fmt.Sprintf("the email to address %d of %d", i+1, len(server.ToAddresses)), err)
			}
		}
	}
	if refused != nil && delivered && final {
		return &task.PartlyDeliveredError{Err: refused}
	}
	return refused
}

// mailID returns the Message-ID of a mail. It stays the same in a retry, so that mailboxes can drop the duplicate. The id of the notification
// is not enough for that: it can come again in a new cluster of the same name.
func mailID(n *task.Notification, pasted, to, from string) string {
	about := string(n.Ended.Job)
	if len(n.Alerts) > 0 {
		about = n.Alerts[0].Since.Time().Format("2006-01-02 15:04") // without a leader, the seconds are an estimate
	} else if n.Kind == task.NotifyTest {
		about = rand.Text()
	}
	sum := sha256.Sum256([]byte(strings.Join([]string{n.ID, about, task.SecretURL(pasted).String(), to}, "\n")))
	return fmt.Sprintf("<%x@%s>", sum[:16], from[strings.LastIndexByte(from, '@')+1:])
}

// compose returns a mail with its headers.
func compose(c *mailconfig.Config, to, id string, m message, now time.Time) []byte {
	from := c.FromAddress
	if strings.Contains(from, "@") { // a relay in one's own network may take a bare user name
		from = (&mail.Address{Name: c.FromName, Address: from}).String()
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "From: %s\r\nTo: %s\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: %s\r\nAuto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n",
		from, to, mime.QEncoding.Encode("utf-8", m.title), now.Format(time.RFC1123Z), id)
	if !c.UseHTML {
		b.WriteString("Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n")
		writeQuoted(&b, m.text)
		return b.Bytes()
	}
	parts := multipart.NewWriter(&b)
	fmt.Fprintf(&b, "Content-Type: multipart/alternative; boundary=%s\r\n\r\n", parts.Boundary())
	for _, p := range []struct{ kind, text string }{{"plain", m.text}, {"html", "<pre>" + html.EscapeString(m.text) + "</pre>"}} {
		w, _ := parts.CreatePart(textproto.MIMEHeader{"Content-Type": {"text/" + p.kind + "; charset=utf-8"}, "Content-Transfer-Encoding": {"quoted-printable"}})
		writeQuoted(w, p.text)
	}
	_ = parts.Close()
	return b.Bytes()
}

// writeQuoted writes a text as quoted-printable. It ignores errors, because w writes to memory.
func writeQuoted(w io.Writer, text string) {
	q := quotedprintable.NewWriter(w)
	_, _ = io.WriteString(q, text+"\n")
	_ = q.Close()
}

// maxMailed is how many mails are remembered. When there are more, the oldest is forgotten, and a retry may send it again.
const maxMailed = 1000

// mailed remembers the ids of the mails that a server has accepted.
type mailed struct {
	mu  sync.Mutex
	ids []string
}

func (m *mailed) has(id string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.ids, id)
}

func (m *mailed) add(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ids = append(m.ids[max(0, len(m.ids)-maxMailed+1):], id)
}
