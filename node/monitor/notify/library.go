package notify

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/discord"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/googlechat"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/lark"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/matrix"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/mattermost"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/rocketchat"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/signal"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/slack"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/teams"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/wecom"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/zulip"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/incident/opsgenie"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/incident/pagerduty"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/bark"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/gotify"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/homeassistant"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ifttt"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/join"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/mqtt"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ntfy"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/pushbullet"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/pushover"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/signalgrid"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/sms/twilio"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/specialized/generic"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/specialized/logger"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/specialized/notifiarr"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"
)

// locate returns the library's client for the URL of a service. The library's own router would also link XMPP and its modules.
func locate(address string) (types.Service, error) {
	to, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	kind, transport, hasTransport := strings.Cut(to.Scheme, "+")
	client := clientFor(kind)
	if client == nil {
		return nil, fmt.Errorf("unknown service: %q", kind)
	}
	if converter, converts := client.(types.CustomURLService); hasTransport && converts {
		to, err = converter.GetServiceURLFromCustom(to)
	} else if hasTransport {
		err = fmt.Errorf("the scheme cannot end with +%s", transport)
	}
	if err == nil {
		err = client.Initialize(to, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", kind, err)
	}
	return client, nil
}

// clientFor returns a new client for the scheme of a URL, or nil if there is no such service.
func clientFor(kind string) types.Service {
	switch kind {
	case "bark":
		return new(bark.Service)
	case "discord":
		return new(discord.Service)
	case "generic":
		return new(generic.Service)
	case "googlechat", "hangouts":
		return new(googlechat.Service)
	case "gotify":
		return new(gotify.Service)
	case "homeassistant":
		return new(homeassistant.Service)
	case "ifttt":
		return new(ifttt.Service)
	case "join":
		return new(join.Service)
	case "lark":
		return new(lark.Service)
	case "logger":
		return new(logger.Service)
	case "matrix":
		return new(matrix.Service)
	case "mattermost":
		return new(mattermost.Service)
	case "mqtt", "mqtts":
		return new(mqtt.Service)
	case "notifiarr":
		return new(notifiarr.Service)
	case "ntfy":
		return new(ntfy.Service)
	case "opsgenie":
		return new(opsgenie.Service)
	case "pagerduty":
		return new(pagerduty.Service)
	case "pushbullet":
		return new(pushbullet.Service)
	case "pushover":
		return new(pushover.Service)
	case "rocketchat":
		return new(rocketchat.Service)
	case "signal":
		return new(signal.Service)
	case "signalgrid":
		return new(signalgrid.Service)
	case "slack":
		return new(slack.Service)
	case "smtp":
		return new(smtp.Service)
	case "teams":
		return new(teams.Service)
	case "telegram":
		return new(telegram.Service)
	case "twilio":
		return new(twilio.Service)
	case "wecom":
		return new(wecom.Service)
	case "zulip":
		return new(zulip.Service)
	}
	return nil
}
