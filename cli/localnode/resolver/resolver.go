package resolver

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/singleflight"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/reading"
)

// helperTimeout is when a helper is killed. Go's resolver has given up by then.
const helperTimeout = 30 * time.Second

// New returns a resolver that starts program, which is lanjobs, for each lookup. It resolves only names to addresses.
func New(program string, clock task.Clock) *net.Resolver {
	s := &server{program: program, clock: clock, reader: reading.Process, fallback: askSystem}
	return s.resolver()
}

// server answers the questions of Go's resolver in the place of every DNS server.
type server struct {
	program  string
	clock    task.Clock
	reader   *reading.Reader
	fallback func(name string) answer
	lookups  singleflight.Group // the questions for IPv4 and IPv6, and their repeats, share one helper
}

func (s *server) resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, own := net.Pipe()
		go s.serve(&dns.Conn{Conn: own})
		return client, nil
	}}
}

// serve answers the one question of a connection.
func (s *server) serve(conn *dns.Conn) {
	defer conn.Close()
	query, err := conn.ReadMsg()
	if err != nil || len(query.Question) != 1 {
		return
	}
	// Without the final dot, the system also tries its own search domains.
	name := strings.TrimSuffix(query.Question[0].Name, ".")
	found, _, _ := s.lookups.Do(name, func() (any, error) { return s.lookUp(name), nil })
	_ = conn.WriteMsg(reply(query, found.(answer))) // the caller may have given up
}

func (s *server) lookUp(name string) (found answer) {
	ctx, kill := context.WithCancel(context.Background())
	defer kill()
	go func() {
		async.WaitFor(ctx, s.clock, helperTimeout, nil)
		kill()
	}()
	printed, err := reading.Command(ctx, s.program, Command, name).Output()
	if ctx.Err() != nil {
		return answer{}
	}
	if err == nil {
		err = json.Unmarshal(printed, &found)
	}
	if err != nil { // this stays in the doctor's report, because its effect lasts as long as the process
		s.reader.Note("the helper that looks up names", fmt.Errorf("%w. Until the node restarts, the start of a program may hang", err))
		return s.fallback(name)
	}
	return found
}

func reply(query *dns.Msg, found answer) *dns.Msg {
	m, question := new(dns.Msg).SetReply(query), query.Question[0]
	m.RecursionAvailable = true
	switch {
	case found.NotFound:
		m.Rcode = dns.RcodeNameError
	case len(found.Addrs) == 0:
		m.Rcode = dns.RcodeServerFailure
	}
	header := dns.RR_Header{Name: question.Name, Rrtype: question.Qtype, Class: dns.ClassINET}
	for _, addr := range found.Addrs {
		addr = addr.Unmap()
		switch {
		case addr.Is4() && question.Qtype == dns.TypeA:
			m.Answer = append(m.Answer, &dns.A{Hdr: header, A: addr.AsSlice()})
		case addr.Is6() && addr.IsLinkLocalUnicast(): // useless without its interface, which DNS cannot name
		case addr.Is6() && question.Qtype == dns.TypeAAAA:
			m.Answer = append(m.Answer, &dns.AAAA{Hdr: header, AAAA: addr.AsSlice()})
		}
	}
	return m
}
