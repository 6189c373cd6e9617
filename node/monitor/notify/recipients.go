package notify

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/signal"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ifttt"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/pushbullet"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/sms/twilio"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"
	"golang.org/x/sync/errgroup"

	"lanjobs/task"
)

// recipientList returns the setting with the recipients that a service calls one by one, or nil. Other services with several recipients
// pass all of them in one request. Matrix has its own list (matrix.go).
func recipientList(service types.Service) *[]string {
	switch s := service.(type) {
	case *ifttt.Service:
		return &s.Config.Events
	case *pushbullet.Service:
		return &s.Config.Targets
	case *signal.Service:
		return &s.Config.Recipients
	case *smtp.Service:
		return &s.Config.ToAddresses
	case *telegram.Service:
		return &s.Config.Chats
	case *twilio.Service:
		return &s.Config.ToNumbers
	}
	return nil
}

// finalError is a refusal that a retry would get again, such as for an address that does not exist.
type finalError struct{ error }

// toEach calls send for each recipient that does not have the message yet. If only some have it afterwards, the error is a
// task.PartlyDeliveredError.
func (c *call) toEach(ctx context.Context, recipients []string, send func(ctx context.Context, i int) error) error {
	errs := c.sendParts(ctx, recipients, send)
	i := worst(errs)
	if i < 0 {
		return nil
	}
	if !slices.Contains(errs, nil) {
		return errs[i]
	}
	// Everybody may read the error, so it names the recipient by its number.
	problem := fmt.Errorf("recipient %d of %d: %w", i+1, len(errs), errs[i])
	return &task.PartlyDeliveredError{Err: problem, IsFinal: isFinal(errs[i])}
}

func isFinal(err error) bool {
	_, final := errors.AsType[finalError](err)
	return final
}

func needsPause(err error) bool {
	_, needs := errors.AsType[*task.RetryLaterError](err)
	return needs
}

// worst returns the index of the error that decides what happens next: a pause, else a retry, else a final refusal. It is -1 if all are nil.
func worst(errs []error) int {
	if i := slices.IndexFunc(errs, needsPause); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil && !isFinal(err) }); i >= 0 {
		return i
	}
	return slices.IndexFunc(errs, isFinal)
}

// maxParts is how many parts of a message are sent concurrently, so that a silent recipient does not use up the time of the others.
const maxParts = 3

// sendParts sends the named parts of a message that no earlier try has delivered, and returns the error of each part. It begins no further
// part once the service needs a pause.
func (c *call) sendParts(ctx context.Context, names []string, send func(ctx context.Context, i int) error) []error {
	errs := make([]error, len(names))
	keys := task.Map(names, func(name string) partKey { return sha256.Sum256(fmt.Appendf(nil, "%q%q%q", c.channel, c.n.ID, name)) })
	var pause atomic.Pointer[error]
	var sends errgroup.Group
	sends.SetLimit(maxParts)
	for i, key := range keys {
		if c.delivered.has(key) {
			continue
		}
		sends.Go(func() error {
			if refusal := pause.Load(); refusal != nil {
				errs[i] = *refusal
				return nil
			}
			errs[i] = send(ctx, i)
			if needsPause(errs[i]) {
				pause.Store(&errs[i])
			}
			return nil
		})
	}
	_ = sends.Wait()
	mayBeRetried := worst(errs) >= 0 && c.n.Kind != task.NotifyTest
	for i, key := range keys {
		if mayBeRetried && errs[i] == nil {
			c.delivered.add(key)
		}
	}
	return errs
}

// partKey identifies one part of one message to one channel.
type partKey [sha256.Size]byte

// maxDelivered is how many parts are remembered. When there are more, the oldest is forgotten, and a retry may send it again.
const maxDelivered = 20_000

// deliveredParts remembers the parts that have arrived, of messages that have failed otherwise.
type deliveredParts struct {
	mu   sync.Mutex
	keys []partKey
}

func (d *deliveredParts) has(key partKey) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Contains(d.keys, key)
}

func (d *deliveredParts) add(key partKey) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.keys, key) {
		d.keys = append(d.keys[max(0, len(d.keys)-maxDelivered+1):], key)
	}
}

// distinct returns a list without repeats, in its order.
func distinct(list []string) (out []string) {
	for _, name := range list {
		if !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	return out
}
