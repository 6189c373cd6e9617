package join

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/pake"
)

// PairConfig holds the settings for joining with a pairing code. The Token field is ignored.
type PairConfig struct {
	Config
	// Show displays the pairing code and its lifetime once the cluster is ready for the code. It is called again if the code changes.
	Show func(code identity.PairCode, left time.Duration)
	// Say is called with progress messages for the user.
	Say func(text string)
}

// giveUpTime is the timeout for telling the cluster that this machine has stopped waiting.
const giveUpTime = time.Second

// The pauses between pairing requests, after an answer and after a failure.
const (
	pairPause = 100 * time.Millisecond
	pairRetry = time.Second
)

// Pair shows a pairing code and waits until a user approves it on a cluster member. It changes no local state. It returns a
// *task.Problem on failure. If ctx ends, it withdraws the request and returns the context's error.
func Pair(ctx context.Context, cfg PairConfig) (*PairGrant, error) {
	csr, err := cfg.Identity.CSR()
	if err != nil {
		return nil, err
	}
	i := cfg.Info
	return pair(ctx, cfg, csr, PairClaim{Node: i.ID, Name: i.Name, OS: i.OS, Arch: i.Arch, Version: i.Version, Worker: !i.Voter})
}

// pair shows a pairing code for a join or login and waits for approval. csr is the certificate request with the applicant's public key.
func pair(ctx context.Context, cfg PairConfig, csr string, claim PairClaim) (*PairGrant, error) {
	v, err := cfg.member()
	if err != nil {
		return nil, err
	}
	p := &pairing{member: v, show: cfg.Show, say: cfg.Say, code: identity.NewPairCode(), codes: 1, role: claim.Role}
	p.request.ID, p.request.CSR = rand.Text(), csr
	if p.request.Claim, err = json.Marshal(claim); err != nil {
		return nil, err
	}
	// The first connection only fetches the fingerprint of the cluster's CA, which is an input of the key exchange.
	conn, err := p.connect(ctx, p.verify)
	if err != nil {
		return nil, err
	}
	_ = conn.Close()
	done, err := p.run(ctx)
	if err != nil && ctx.Err() != nil {
		p.giveUp(ctx)
		return nil, context.Cause(ctx)
	}
	return done, err
}

// pairing is the client's state while it waits for its code to be approved.
type pairing struct {
	*member
	show      func(code identity.PairCode, left time.Duration)
	say       func(text string)
	role      string                // the role that a person requests; empty for a joining machine
	authority *identity.Fingerprint // the CA seen on the first connection, which later connections must match
	code      identity.PairCode
	codes     int // the number of pairing codes shown so far
	tries     int // the number of wrong guesses against the current code
	shown     bool
	request   PairRequest
	start     *pake.Start
	keys      *pake.Keys // set once the leader has proved that it knows the pairing code
	wrong     int        // the number of wrong codes already reported to the user
	confirmed bool       // the user has been told that somebody typed the right pairing code
	waitsFor  string     // what the user was last told about a cluster that takes no request
}

// verify pins the cluster's certificate authority on the first connection, and rejects any other authority on later ones.
func (p *pairing) verify(chain []*x509.Certificate) error {
	f, err := identity.AuthorityOf(chain, p.host)
	if err != nil {
		return err
	}
	if p.authority != nil && *p.authority != f {
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("%s now presents a different cluster (CA %s, then %s).", p.host, p.authority.Short(), f.Short()),
			"Nothing has been changed here. Somebody may be altering the traffic: try another member, or another network")
	}
	p.authority = &f
	return nil
}

// run polls the cluster until a user approves or rejects the pairing, or the code expires.
func (p *pairing) run(ctx context.Context) (*PairGrant, error) {
	if err := p.nextRound(); err != nil {
		return nil, err
	}
	end := p.Clock.Awake() + PairLast
	for {
		left := end - p.Clock.Awake()
		if left <= 0 {
			p.giveUp(ctx)
			return nil, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("nobody typed this machine's code within %d minutes.", int(PairLast.Minutes())),
				"Nothing has been changed here. Run the same command again")
		}
		reply, err := p.ask(ctx)
		pause := pairPause
		_, answered := errors.AsType[noLeaderError](err)
		mayElectSoon := answered && PairLast-left < leaderWait
		keepsWaiting := p.shown || mayElectSoon
		switch {
		case errors.Is(err, task.ErrNoLeader) && ctx.Err() == nil && keepsWaiting:
			p.explainWait(answered)
			pause = pairRetry
		case err != nil:
			return nil, p.explainNoLeader(err)
		default:
			p.waitsFor = ""
			done, err := p.handle(reply, left)
			if done != nil || err != nil {
				return done, err
			}
		}
		if !async.Sleep(ctx, p.Clock, pause) {
			return nil, context.Cause(ctx)
		}
	}
}

// explainWait says why the request makes no progress, unless it has just said the same. answered is true if the member is running.
func (p *pairing) explainWait(answered bool) {
	reason := p.host + " does not answer now"
	if answered {
		reason = p.host + " answers, but its cluster has no leader now"
	}
	if reason != p.waitsFor {
		p.waitsFor = reason
		p.say(reason + "; still waiting.")
	}
}

// ask sends one pairing request over a new connection.
func (p *pairing) ask(ctx context.Context) (*PairReply, error) {
	reply := &PairReply{}
	return reply, p.member.ask(ctx, p.verify, transport.PathPair, p.request, reply)
}

// giveUp withdraws the pairing request from the cluster, ignoring errors.
func (p *pairing) giveUp(ctx context.Context) {
	ctx, cancel := transport.WithTimeout(context.WithoutCancel(ctx), p.Clock, giveUpTime)
	defer cancel()
	p.request.GiveUp = true
	_, _ = p.ask(ctx)
}

// nextRound starts a new key exchange, because each key share may be used only once.
func (p *pairing) nextRound() error {
	p.request.Round++
	p.request.Proof, p.keys = nil, nil
	t, err := p.request.terms(p.code, *p.authority)
	if err != nil {
		return err
	}
	p.start = pake.NewStart(t, p.request.Claim)
	p.request.Share = p.start.Share
	return nil
}

// handle processes the reply to a pairing request. It returns nil, nil if the caller should keep polling.
func (p *pairing) handle(reply *PairReply, left time.Duration) (*PairGrant, error) {
	if !p.shown {
		p.shown = true
		p.show(p.code, left)
	}
	if reply.Wrong > p.wrong {
		p.say(fmt.Sprintf("A code was typed that no waiting machine has. This machine's code is %s; if that is what was typed, somebody may be altering the traffic.", p.code))
	}
	p.wrong = max(p.wrong, reply.Wrong)
	current := reply.Round == p.request.Round
	switch {
	case reply.State == PairChallenge && current && p.keys == nil:
		return nil, p.answerChallenge(reply, left)
	case reply.State == PairConfirmed && current && p.keys != nil:
		if !p.confirmed {
			p.confirmed = true
			p.say(fmt.Sprintf("The code was typed on a member of %q; a person there is asked whether to let %s in.", printableName(reply.Cluster), p.who()))
		}
	case reply.State == PairApproved && current && p.keys != nil:
		return p.open(reply)
	case reply.State == PairRefused:
		return nil, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("%s did not let %s in.", printableName(reply.By), p.who()), "Nothing has been changed here")
	case reply.State == PairAgain:
		p.confirmed = false
		return nil, p.nextRound()
	}
	return nil, nil
}

// answerChallenge completes the key exchange if the user typed this machine's code. Otherwise it counts a wrong guess and starts a new
// exchange.
func (p *pairing) answerChallenge(reply *PairReply, left time.Duration) error {
	keys, err := p.start.Finish(reply.Share, reply.Proof)
	if err == nil {
		p.keys, p.request.Proof = keys, keys.Proof
		return nil
	}
	p.tries++
	if p.tries >= MaxPairTries {
		p.codes++
		if p.codes > maxPairCodes {
			return task.NewProblem(task.ErrNotAllowed, "too many wrong pairing codes were typed while this machine waited.", "Nothing has been changed here. Somebody may be guessing codes: "+p.tokenHint())
		}
		p.code, p.tries = identity.NewPairCode(), 0
		p.say("Many other codes were typed meanwhile, so this machine now shows a new code.")
		p.show(p.code, left)
	}
	return p.nextRound()
}

// who returns how messages refer to the machine or user that requests pairing.
func (p *pairing) who() string {
	if p.role != "" {
		return "you"
	}
	return "this machine"
}

// tokenHint tells the user how to join or log in with a token instead of a pairing code.
func (p *pairing) tokenHint() string {
	if p.role != "" {
		return "log in with a token instead. To get one: " + paste.Command("lanjobs token create --role %s", p.role) + " on a member"
	}
	return "join with a token instead. To get one, run " + paste.Command("lanjobs token create") + " on a member"
}

// open decrypts the granted token and checks that it belongs to the cluster to which this machine is connected.
func (p *pairing) open(reply *PairReply) (*PairGrant, error) {
	g, err := openGrant(p.keys, reply.Sealed, p.role)
	if err == nil {
		var t identity.JoinToken
		if t, err = identity.ParseJoinToken(g.Token); err == nil && !t.Matches(*p.authority) {
			err = errors.New("the token belongs to another cluster")
		}
	}
	if err != nil {
		return nil, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("%s let %s in, but the response was altered on the network (%v).", p.host, p.who(), err),
			"Nothing has been changed here. Somebody may be altering the traffic: try another member, or another network")
	}
	g.By, g.Role = printableName(g.By), transport.Printable(shorten(g.Role))
	return g, nil
}

// printableName makes a name from another machine safe to print in a sentence.
func printableName(s string) string { return cmp.Or(transport.Printable(shorten(s)), "somebody") }

// shorten truncates untrusted input for use in a message.
func shorten(s string) string { return clip.End(s, 41) }
