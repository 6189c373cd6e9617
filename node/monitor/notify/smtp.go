package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/smtp"
	"net/textproto"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/format"
	mailconfig "github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
)

// mailServer holds the settings of a mail channel.
type mailServer struct {
	*mailconfig.Config
	secret string // the notification URL, which must not appear in errors
}

// mailOptions lists the options that a mail URL may have after mailURL. The library has more, which only its own sender implements.
var mailOptions = []string{
	"auth", "clienthost", "encryption", "from", "fromname", "requirestarttls", "skiptlsverify", "starttls", "to", "usehtml", "usestarttls",
}

// idleMailOptions have no effect. They are accepted because stored channels may have them.
var idleMailOptions = []string{"subject", "timeout", "title"}

// newMailServer reads a URL that mailURL has returned. The library parses only the values of the options. Its parser for whole URLs refuses
// an address without a domain, such as root, which a relay in one's own network takes.
func newMailServer(pasted string, to *url.URL) (*mailServer, error) {
	port, err := strconv.ParseUint(to.Port(), 10, 16)
	if err != nil {
		return nil, invalid("the port of this URL is above 65535.", "")
	}
	c := &mailconfig.Config{Host: to.Hostname(), Port: uint16(port), Username: to.User.Username(),
		Auth: mailconfig.AuthUnknown, Encryption: mailconfig.EncAuto, UseStartTLS: true, ClientHost: "localhost"}
	c.Password, _ = to.User.Password()
	query, fields := to.Query(), format.NewPropKeyResolver(c)
	for _, key := range slices.Sorted(maps.Keys(query)) {
		if !slices.Contains(mailOptions, key) && !slices.Contains(idleMailOptions, key) { // the key may be a part of a secret, so it is not shown
			return nil, invalid("this URL has an email option that lanjobs does not support.", "Use only "+strings.Join(mailOptions, ", ")+".")
		}
		value := query.Get(key)
		if key == "from" || key == "to" {
			value = strings.ReplaceAll(value, " ", "+") // the plus sign of anna+lan@example.org was decoded as a space
		}
		if err := fields.Set(key, value); err != nil {
			return nil, notAccepted(fmt.Errorf("%s: %w", key, err), pasted)
		}
	}
	if c.FromAddress == "" {
		return nil, notAccepted(mailconfig.ErrFromAddressMissing, pasted)
	}
	return &mailServer{Config: c, secret: pasted}, nil
}

// mailSession is a connection to a mail server that is ready for mails.
type mailSession struct {
	client *smtp.Client
	from   string
	hangUp func()
}

// open connects and logs in. The connection is closed when ctx ends, which interrupts any wait for the server.
func (m *mailServer) open(ctx context.Context) (*mailSession, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(m.Host, strconv.Itoa(int(m.Port))))
	if err != nil {
		return nil, m.failed(ctx, "the connection", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	s := &mailSession{from: m.FromAddress, hangUp: func() { stop(); _ = conn.Close() }}
	if s.client, err = m.greet(ctx, conn); err == nil {
		err = m.logIn(ctx, s.client)
	}
	if err != nil {
		s.hangUp()
		return nil, err
	}
	return s, nil
}

// greet exchanges the greetings and starts TLS.
func (m *mailServer) greet(ctx context.Context, conn net.Conn) (*smtp.Client, error) {
	secure := &tls.Config{ServerName: m.Host, InsecureSkipVerify: m.SkipTLSVerify} //nolint:gosec // the user has asked for it
	implicit := m.Encryption == mailconfig.EncImplicitTLS || m.Encryption == mailconfig.EncAuto && m.Port == mailconfig.ImplicitTLSPort
	if implicit {
		conn = tls.Client(conn, secure)
	}
	self := m.ClientHost
	if self == "auto" {
		self = "localhost"
		if name, err := os.Hostname(); err == nil {
			self = name
		}
	}
	c, err := smtp.NewClient(conn, m.Host)
	if err == nil {
		err = c.Hello(self)
	}
	if err == nil && !implicit && m.UseStartTLS {
		if offered, _ := c.Extension("STARTTLS"); offered {
			err = c.StartTLS(secure)
		} else if m.RequireStartTLS {
			return nil, invalid(m.Host+" offers no encryption.", "To send without it, add &requirestarttls=no to the URL.")
		}
	}
	if err != nil {
		return nil, m.failed(ctx, "the connection", err)
	}
	return c, nil
}

// logIn uses the mechanism that the URL names. By default it prefers PLAIN, and takes LOGIN if the server offers only that.
func (m *mailServer) logIn(ctx context.Context, c *smtp.Client) error {
	_, list := c.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	_, encrypted := c.TLSConnectionState()
	auth := smtp.PlainAuth("", m.Username, m.Password, m.Host)
	switch {
	case m.Auth == mailconfig.AuthNone, m.Auth == mailconfig.AuthUnknown && m.Username == "":
		return nil
	case m.Auth == mailconfig.AuthCRAMMD5:
		auth = smtp.CRAMMD5Auth(m.Username, m.Password)
	case m.Auth == mailconfig.AuthOAuth2:
		auth = bearerAuth{user: m.Username, token: m.Password}
	case !encrypted && !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, m.Host):
		return invalid("the password is not sent to "+m.Host+" without encryption.", "Turn on TLS in the server, or leave the user and the password out of the URL.")
	case m.Auth == mailconfig.AuthLogin, slices.Contains(offered, "LOGIN") && !slices.Contains(offered, "PLAIN"):
		auth = &loginAuth{answers: []string{m.Username, m.Password}}
	}
	if err := c.Auth(auth); err != nil {
		return m.failed(ctx, "the login", err)
	}
	return nil
}

// failed returns the error for a step that went wrong. what names the step, such as "the login".
func (m *mailServer) failed(ctx context.Context, what string, err error) error {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return fmt.Errorf("%s refused %s: %d %s", m.Host, what, reply.Code, line(redact(reply.Msg, m.secret), maxReason))
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return unreachable(m.Host, err, m.secret, tlsAdvice{
		plain:      "For STARTTLS, write smtp:// instead of smtps://.",
		selfSigned: "To accept any certificate, add &skiptlsverify=yes to the URL.",
	})
}

// send delivers one mail. After a refusal, the session is ready for the next one.
func (s *mailSession) send(to string, text []byte) error {
	err := s.transfer(to, text)
	if err != nil {
		_ = s.client.Reset() // if this fails, so does the next mail
	}
	return err
}

func (s *mailSession) transfer(to string, text []byte) error {
	if err := s.client.Mail(s.from); err != nil {
		return err
	}
	if err := s.client.Rcpt(to); err != nil {
		return err
	}
	w, err := s.client.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(text); err != nil {
		return err
	}
	return w.Close()
}

// close ends the session. The server has answered for each mail, so an error here changes nothing.
func (s *mailSession) close() {
	_ = s.client.Quit()
	s.hangUp()
}

// loginAuth implements smtp.Auth for AUTH LOGIN, in which the server asks for the user and then for the password.
type loginAuth struct{ answers []string }

func (*loginAuth) Start(*smtp.ServerInfo) (string, []byte, error) { return "LOGIN", nil, nil }

func (a *loginAuth) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(a.answers) == 0 {
		return nil, errors.New("the server asks for more than a user and a password")
	}
	answer := a.answers[0]
	a.answers = a.answers[1:]
	return []byte(answer), nil
}

// bearerAuth implements smtp.Auth for the mechanism XOAUTH2.
type bearerAuth struct{ user, token string }

func (a bearerAuth) Start(*smtp.ServerInfo) (string, []byte, error) {
	return "XOAUTH2", []byte("user=" + a.user + "\x01auth=Bearer " + a.token + "\x01\x01"), nil
}

// Next answers a challenge with an empty line. The challenge describes a refusal, which the server then sends as an error.
func (bearerAuth) Next(_ []byte, more bool) ([]byte, error) {
	if more {
		return []byte{}, nil
	}
	return nil, nil
}
