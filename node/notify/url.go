package notify

import (
	"cmp"
	"net"
	"net/url"
	"strings"

	"lanjobs/task"
)

// ServiceURL converts the URL of a notification service into the format of the shoutrrr library. It returns "" for a plain JSON webhook.
func ServiceURL(pasted string) (string, error) {
	u, err := url.Parse(pasted)
	if err != nil || u.Scheme == "" || u.Host == "" {
		return "", errIncompleteURL
	}
	parts := strings.Split(strings.Trim(u.Path, "/"), "/")
	last := parts[len(parts)-1]
	out := &url.URL{User: u.User, Host: u.Host, Path: u.Path, RawQuery: u.RawQuery}
	switch host := strings.ToLower(u.Hostname()); {
	case u.Scheme == "smtp" || u.Scheme == "smtps":
		return mailURL(u)
	case u.Scheme == "logger":
		return "", invalid("logger:// URLs are not supported, because they deliver no messages.", "")
	case u.Scheme != "https" && u.Scheme != "http":
		return pasted, nil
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
		out = &url.URL{Scheme: "discord", User: url.User(last), Host: parts[len(parts)-2], RawQuery: query.Encode()}
	case host == "api.telegram.org":
		id, key, _ := strings.Cut(strings.TrimPrefix(parts[0], "bot"), ":")
		chat := u.Query().Get("chat_id")
		if key == "" || chat == "" {
			return "", invalid("this Telegram URL has no bot or no chat.", "Write https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT")
		}
		out = &url.URL{Scheme: "telegram", User: url.UserPassword(id, key), Host: "telegram", RawQuery: url.Values{"chats": {chat}}.Encode()}
	default:
		return "", nil
	}
	return out.String(), nil
}

// mailURL fills in the default sender, port and encryption of an SMTP URL. TLS is required unless the URL turns it off.
func mailURL(u *url.URL) (string, error) {
	query := u.Query()
	to := query.Get("to")
	if to == "" {
		return "", invalid("this URL does not say who gets the mail.", "Write smtps://USER:PASSWORD@SERVER?to=ADDRESS")
	}
	from, _, _ := strings.Cut(to, ",")
	if user := u.User.Username(); strings.Contains(user, "@") {
		from = user
	}
	port, defaults := "587", map[string]string{"from": from, "fromname": "lanjobs", "requirestarttls": "yes"}
	if u.Scheme == "smtps" {
		port, defaults["encryption"] = "465", "ImplicitTLS"
	}
	for key, value := range defaults {
		if !query.Has(key) {
			query.Set(key, value)
		}
	}
	host := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
	return (&url.URL{Scheme: "smtp", User: u.User, Host: host, Path: "/", RawQuery: query.Encode()}).String(), nil
}

var errIncompleteURL = invalid("this is not a complete URL.", "Paste the URL that the service gives you, beginning with https://")

func invalid(detail, hint string) error { return task.NewProblem(task.ErrInvalid, detail, hint) }
