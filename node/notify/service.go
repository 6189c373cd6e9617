package notify

import (
	"context"
	"errors"
	"mime"
	"slices"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/router"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"

	"lanjobs/task"
)

// titled lists the notification services that have a title field. The others get the title as the first line of the text.
var titled = []string{"bark", "discord", "gotify", "join", "ntfy", "opsgenie", "pushbullet", "pushover", "slack", "smtp", "teams", "telegram"}

// urgent is, for each notification service, the priority that makes a phone ring.
var urgent = map[string]string{"gotify": "8", "ntfy": "max", "pushover": "1"}

// service sends a message with the shoutrrr library. The library gets no logger, because it would log secret URLs.
func (s *Sender) service(ctx context.Context, pasted, to string, n *task.Notification, m message) error {
	scheme, _, _ := strings.Cut(to, ":")
	kind, _, _ := strings.Cut(scheme, "+")
	params, text := types.Params{}, m.whole()
	if slices.Contains(titled, kind) {
		params.SetTitle(m.title)
		text = m.text
	}
	if m.urgent && urgent[kind] != "" {
		params["priority"] = urgent[kind]
	}
	if kind == "ntfy" || kind == "smtp" { // ntfy and mail send the title in a header, which must be ASCII
		params.SetTitle(mime.QEncoding.Encode("utf-8", m.title))
	}
	if kind == "ntfy" {
		params["tags"] = m.tag()
	}
	e := &exchange{ctx: ctx, web: s.web, id: n.ID, secret: pasted}
	err := s.inBackground(ctx, func() error {
		service, err := new(router.ServiceRouter).Locate(to)
		if err != nil {
			return invalid("this URL is not accepted: "+redact(err.Error(), pasted), "See the supported URLs: lanjobs alerts channel add --help")
		}
		if setter, ok := service.(types.HTTPClientSetter); ok {
			setter.SetHTTPClient(e)
		}
		err = service.Send(text, &params)
		if err != nil && e.problem == nil {
			return errors.New(line(kind+": "+redact(err.Error(), pasted), maxReason))
		}
		return e.problem
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return e.failed(kind, err)
	}
	return err
}
