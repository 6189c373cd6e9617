package join

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/system/macos"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// member is a client for the cluster member that receives a join, login or pairing request.
type member struct {
	Config
	host, addr string // the member's address as HOST and as HOST:PORT
}

// member parses the address of the member to contact.
func (cfg Config) member() (*member, error) {
	host, addr, err := PeerAddr(cfg.Peer)
	return &member{Config: cfg, host: host, addr: addr}, err
}

// askByToken sends a request to a member after verifying that it belongs to the token's cluster. It retries while the cluster has no leader,
// and if the answer is lost. Only this process can do that, because a new one would have another key, and the token would be used up.
func (m *member) askByToken(ctx context.Context, token identity.JoinToken, path string, request, reply any) error {
	var lost *task.Problem
	for start := m.Clock.Awake(); ; {
		err := m.ask(ctx, func(chain []*x509.Certificate) error { return token.Check(chain, m.host) }, path, request, reply)
		_, again := errors.AsType[noLeaderError](err)
		if u, ok := errors.AsType[unansweredError](err); ok && lost == nil {
			start, lost = m.Clock.Awake(), u.Problem
		}
		if lost != nil && errors.Is(err, task.ErrNoLeader) {
			again, err = true, task.NewProblem(task.ErrNoLeader, lost.Detail+" The token may be used up.", m.lostHint(path))
		}
		if !again || m.Clock.Awake()-start >= leaderWait || !async.Sleep(ctx, m.Clock, pairRetry) {
			return m.explainNoLeader(err)
		}
	}
}

// lostHint says how to go on if the cluster may have acted on a request with a token.
func (m *member) lostHint(path string) string {
	if path != transport.PathJoin {
		return "Run the same command again, with a new token if it asks for one"
	}
	return fmt.Sprintf("If %s on a member lists %s, remove it there: %s · Then join again, with a new token or code",
		paste.Command("lanjobs node ls"), m.Info.Name, paste.Command("lanjobs node rm %s", m.Info.Name))
}

// ask sends one request over a new TLS connection and decodes the response into reply. The function verify checks the server's certificates
// first. If the cluster has no leader, the error is a noLeaderError.
func (m *member) ask(ctx context.Context, verify func(chain []*x509.Certificate) error, path string, request, reply any) error {
	conn, err := m.connect(ctx, verify)
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := transport.WithTimeout(ctx, m.Clock, transport.AnswerTimeout)
	defer cancel()
	// The URL needs no real host, because the connection is already open. An IPv6 address with a zone would not be valid there.
	req, err := transport.NewRequest(ctx, http.MethodPost, "http://member"+path, request)
	if err != nil {
		return err
	}
	req.Header.Set(transport.HeaderMarks, transport.MarksInErrors)
	once := &http.Transport{
		// net/http speaks plain HTTP on this one connection, which already has TLS.
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		DisableKeepAlives: true,
	}
	resp, err := once.RoundTrip(req)
	if err != nil {
		return m.unanswered(ctx, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		p := transport.ReadProblem(resp)
		if errors.Is(p, task.ErrNoLeader) {
			return noLeaderError{p}
		}
		return p
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxJoinBytes))
	if err != nil {
		return m.unanswered(ctx, err)
	}
	if err := json.Unmarshal(text, reply); err != nil {
		return identity.NotAMember(m.addr, "the answer is not JSON")
	}
	return nil
}

// connect opens a TLS connection to the member and calls verify with its certificate chain, before any request is sent.
func (m *member) connect(ctx context.Context, verify func(chain []*x509.Certificate) error) (net.Conn, error) {
	ctx, cancel := transport.WithTimeout(ctx, m.Clock, transport.HandshakeTimeout)
	defer cancel()
	reached, began := false, m.Clock.Awake()
	conn, err := transport.DialHTTP(ctx, m.Clock, func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := m.Net(ctx, addr)
		reached = err == nil
		return conn, err
	}, m.addr, verify)
	if err == nil {
		return conn, nil
	}
	if p, ok := errors.AsType[*task.Problem](err); ok {
		return nil, p
	}
	hasStalled := reached && m.Clock.Awake()-began >= transport.HandshakeTimeout/2 // either end may be the first to give up
	if hasStalled && !errors.Is(err, context.Canceled) {
		return nil, task.NewProblem(task.ErrNoLeader, fmt.Sprintf("cannot reach %s: its port is open, but the connection stalls.", m.addr), apitype.StallFix)
	}
	if !reached || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return nil, m.unreached(err)
	}
	return nil, identity.NotAMember(m.addr, transport.ShortReason(err))
}

// unanswered returns the error for a request that was sent but not answered. Joining again with the same identity is harmless.
func (m *member) unanswered(ctx context.Context, err error) error {
	err = cmp.Or(context.Cause(ctx), err)
	return unansweredError{task.NewProblem(task.ErrNoLeader, fmt.Sprintf("no answer from %s (%s).", m.addr, transport.ShortReason(err)), "Run the same command again")}
}

// unansweredError means that the member may have acted on a request.
type unansweredError struct{ *task.Problem }

func (u unansweredError) Unwrap() error { return u.Problem }

func (m *member) unreached(err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	_, port, _ := net.SplitHostPort(m.addr)
	peer, parseErr := netip.ParseAddrPort(m.addr)
	routed := parseErr == nil && m.HasRoute != nil && m.HasRoute(peer)
	return unreachedText(runtime.GOOS, m.host, port, err, routed)
}

// unreachedText returns the error for an unreachable member, with a hint about what the user should check.
func unreachedText(goos, host, port string, err error, routed bool) *task.Problem {
	what := fmt.Sprintf("cannot reach %s (%s)", net.JoinHostPort(host, port), transport.ShortReason(err))
	if goos == "darwin" && routed && errors.Is(err, syscall.EHOSTUNREACH) {
		return task.NewProblem(task.ErrNoLeader, what+", although this Mac has a route to it. macOS may be blocking lanjobs.", macos.LocalNetworkFix)
	}
	if hint := transport.DotLocalHint(goos, host, err); hint != "" {
		return task.NewProblem(task.ErrNoLeader, what+".", hint)
	}
	if _, isLookup := errors.AsType[*net.DNSError](err); isLookup {
		return task.NewProblem(task.ErrNoLeader, what+".", "Check the name, or use the machine's IP address.")
	}
	// A machine without a cluster opens no port, which looks like a firewall. For a new user that is the likelier cause.
	return task.NewProblem(task.ErrNoLeader, fmt.Sprintf(`%s. If you have no cluster yet, first type "%s" on %s.`,
		what, paste.Command("lanjobs init"), host),
		fmt.Sprintf("Otherwise see whether lanjobs runs there (%s). A firewall must let in TCP and UDP %s.", paste.Command("lanjobs status"), port))
}

// PeerAddr reads HOST[:PORT] as a person types it: a name or an address, IPv6 with or without brackets. The port is DefaultPort if
// none is given. The error is a *task.Problem.
func PeerAddr(peer string) (host, addr string, err error) {
	host, port := peer, strconv.Itoa(transport.DefaultPort)
	if h, p, err := net.SplitHostPort(peer); err == nil { // split first, because ParseAddr would read the port as part of an IPv6 zone
		host, port = h, p
	} else if ip, err := netip.ParseAddr(strings.Trim(peer, "[]")); err == nil {
		host = ip.String() // an IP address without a port; brackets around IPv6 are optional
	}
	n, err := strconv.ParseUint(port, 10, 16)
	_, noIP := netip.ParseAddr(host)
	strayColon := strings.Contains(host, ":") && noIP != nil
	badHost := host == "" || strings.ContainsAny(host, "/ @") || strayColon
	badPort := err != nil || n == 0
	if badHost || badPort {
		return "", "", task.NewProblem(task.ErrInvalid, fmt.Sprintf("%q is not a valid address: write HOST or HOST:PORT.", peer), "")
	}
	return host, net.JoinHostPort(host, port), nil
}

// leaderWait is how long a join or login retries while the cluster has no leader, so that an election does not make it fail. An unreachable
// member is reported at once instead.
const leaderWait = 30 * time.Second

// noLeaderError is a member's response that the cluster has no leader. A retry with the same key does not count as another use of
// the token.
type noLeaderError struct{ *task.Problem }

func (l noLeaderError) Unwrap() error { return l.Problem }

// explainNoLeader returns the problem inside a noLeaderError, for callers that no longer retry. Its advice names the member, because this
// machine knows nothing about the cluster.
func (m *member) explainNoLeader(err error) error {
	l, ok := errors.AsType[noLeaderError](err)
	if !ok {
		return err
	}
	problem := *l.Problem
	problem.Hint = cmp.Or(problem.Hint, fmt.Sprintf("To see which voters are missing, type on %s: %s · If this machine was one of them, and has lost its data: %s",
		m.host, paste.Command("lanjobs status"), paste.Command("lanjobs help lost-quorum")))
	return &problem
}
