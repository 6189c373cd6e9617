package notify

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/format"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// serviceURL converts the URL of a notification service into the format of the shoutrrr library. The URL of a plain JSON webhook stays as it is.
func serviceURL(pasted string) (*url.URL, error) {
	u, err := url.Parse(pasted)
	isComplete := err == nil && u.Scheme != ""
	if !isComplete || u.Host == "" && !slices.Contains(hostless, u.Scheme) {
		return nil, cmp.Or(task.SecretURL(pasted).CheckPassword(), errIncompleteURL)
	}
	parts := strings.Split(strings.Trim(u.Path, "/"), "/")
	out := &url.URL{User: u.User, Host: u.Host, Path: u.Path, RawQuery: u.RawQuery}
	switch host := strings.ToLower(u.Hostname()); {
	case u.Scheme == "smtp" || u.Scheme == "smtps":
		if err := task.SecretURL(pasted).CheckPassword(); err != nil {
			return nil, err
		}
		return mailURL(u)
	case u.Scheme == "logger":
		return nil, invalid("logger:// URLs are not supported, because they deliver no messages.", "")
	case u.Scheme != "https" && u.Scheme != "http":
		return u, nil
	case host == "ntfy.sh":
		out.Scheme = "ntfy"
	case host == "chat.googleapis.com":
		out.Scheme = "googlechat"
	case host == "hooks.slack.com" && parts[0] == "services":
		out = &url.URL{Scheme: "slack", User: url.UserPassword("hook", strings.Join(parts[1:], "-")), Host: "webhook"}
	case (host == "discord.com" || host == "discordapp.com") && len(parts) > 3:
		query := url.Values{"splitlines": {"no"}}
		if thread := u.Query().Get("thread_id"); thread != "" {
			query.Set("thread_id", thread)
		}
		out = &url.URL{Scheme: "discord", User: url.User(parts[len(parts)-1]), Host: parts[len(parts)-2], RawQuery: query.Encode()}
	case host == "api.telegram.org":
		id, key, _ := strings.Cut(strings.TrimPrefix(parts[0], "bot"), ":")
		chat := u.Query().Get("chat_id")
		if key == "" || chat == "" {
			return nil, invalid("this Telegram URL has no bot or no chat.", "Write https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT")
		}
		if topic := u.Query().Get("message_thread_id"); topic != "" {
			chat += ":" + topic
		}
		out = &url.URL{Scheme: "telegram", User: url.UserPassword(id, key), Host: "telegram", RawQuery: url.Values{"chats": {chat}}.Encode()}
	case workflowHost().MatchString(host):
		out = &url.URL{Scheme: "teams", RawQuery: url.Values{"host": {pasted}}.Encode()}
	default:
		return u, nil
	}
	return out, nil
}

// hostless lists the services whose URLs need no host.
var hostless = []string{"opsgenie", "pagerduty", "teams"}

// workflowHost matches the hosts of Microsoft's workflows, through which messages reach Teams.
var workflowHost = lazy.Regexp(`\.logic\.azure\.[a-z]+$|\.environment\.api\.powerplatform\.com$`)

// mailURL fills in the default sender, port and encryption of an SMTP URL. TLS is required unless the URL turns it off.
func mailURL(u *url.URL) (*url.URL, error) {
	query := options(u)
	var to []string
	for address := range strings.SplitSeq(strings.Join(slices.Concat(query["to"], query["toaddresses"]), ","), ",") {
		address = strings.TrimSpace(address)
		if address != "" {
			to = append(to, withDomain(address))
		}
	}
	if len(to) == 0 {
		return nil, invalid("this URL does not say who gets the email.", "Write smtps://USER:PASSWORD@SERVER?to=ADDRESS")
	}
	from := to[0]
	if user := u.User.Username(); strings.Contains(user, "@") {
		from = user
	}
	port, defaults := "587", map[string]string{"from": cmp.Or(query.Get("fromaddress"), from), "fromname": "lanjobs", "requirestarttls": "yes"}
	if u.Scheme == "smtps" {
		port, defaults["encryption"] = "465", "ImplicitTLS"
	}
	for key, value := range defaults {
		if !query.Has(key) {
			query.Set(key, value)
		}
	}
	query.Set("to", strings.Join(to, ","))
	query.Set("from", withDomain(query.Get("from")))
	for _, key := range []string{"toaddresses", "fromaddress", "subject", "title", "timeout"} {
		query.Del(key)
	}
	host := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
	return &url.URL{Scheme: "smtp", User: u.User, Host: host, Path: "/", RawQuery: query.Encode()}, nil
}

// withDomain completes an address such as root, which means an account of the mail server. The library refuses it without a domain.
func withDomain(address string) string {
	if address == "" || strings.Contains(address, "@") {
		return address
	}
	return address + "@localhost"
}

// options returns the query of a service's URL with its keys in lower case, because the library ignores their case.
func options(u *url.URL) url.Values {
	out := url.Values{}
	for key, values := range u.Query() {
		key = strings.ToLower(key)
		out[key] = append(out[key], values...)
	}
	return out
}

// isOn reports whether an option of a service's URL is switched on.
func isOn(u *url.URL, key string, byDefault bool) bool {
	on, _ := format.ParseBool(options(u).Get(key), byDefault)
	return on
}

var errIncompleteURL = invalid("this is not a complete URL.", "Paste the URL that the service gives you, beginning with https://")

func invalid(detail, hint string) error { return task.NewProblem(task.ErrInvalid, detail, hint) }
