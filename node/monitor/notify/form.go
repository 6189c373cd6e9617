package notify

import (
	"net/url"
	"strings"

	"lanjobs/task/text/lazy"
)

// form is how a notification service needs its text. The zero value is plain text.
type form struct {
	limit  int                 // longest text in bytes; 0 means maxText
	defuse func(string) string // keeps a text from becoming a mention or a link; nil if the service has neither
	code   codeStyle
}

// codeStyle is how a task's output is marked, so that the service shows its * and _ as they are.
type codeStyle int

const (
	noCode    codeStyle = iota
	codeBlock           // between two lines of ```
	codeLines           // each line between two `, for services that get each line separately
)

// serviceForm returns the form for a URL of the shoutrrr library.
func serviceForm(to *url.URL) form {
	markdown := form{defuse: defuseChat, code: codeBlock}
	switch kindOf(to) {
	case "slack":
		return form{defuse: slackEntities.Replace, code: codeLines}
	case "discord":
		if isOn(to, "splitlines", true) {
			return form{defuse: defuseChat, code: codeLines}
		}
		return markdown
	case "googlechat", "hangouts", "mattermost", "notifiarr", "rocketchat", "zulip":
		return markdown
	case "lark", "matrix", "wecom":
		return form{defuse: defuseChat}
	case "generic":
		return form{defuse: defuseGroupMentions}
	case "ntfy":
		if isOn(to, "markdown", false) {
			return markdown
		}
	case "gotify":
		if strings.Contains(options(to).Get("extras"), "text/markdown") {
			return markdown
		}
	case "pushover":
		return form{limit: 1024}
	case "pagerduty":
		return form{limit: 1024 - maxTitle - 1} // the title is the first line of the text
	case "twilio":
		return form{limit: 1600 - maxTitle - 1}
	}
	return form{}
}

// chatHook matches the paths of the incoming webhooks of Mattermost and Rocket.Chat.
var chatHook = lazy.Regexp(`/hooks/([a-z0-9]{26}|[A-Za-z0-9]{17,24}/[A-Za-z0-9]{48})$`)

// webhookForm returns the form for the "text" field of a webhook. An unknown receiver may be a chat or a program, so its text changes as
// little as possible.
func webhookForm(to *url.URL) form {
	if chatHook().MatchString(to.Path) {
		return form{defuse: defuseChat, code: codeBlock}
	}
	return form{defuse: defuseGroupMentions}
}

func (f form) escape(text string) string {
	if f.defuse == nil {
		return text
	}
	return f.defuse(text)
}

// quote returns lines of a task's output, each with a line end. Only plain text gets the indent.
func (f form) quote(lines []string, indent string) string {
	var b strings.Builder
	for _, l := range lines {
		switch f.code {
		case noCode:
			l = indent + f.escape(l)
		case codeBlock:
			l = f.escape(l)
		case codeLines: // a backtick cannot be escaped here, so a similar character stands for it
			l = "`" + f.escape(strings.ReplaceAll(l, "`", "ˋ")) + "`"
		}
		b.WriteString(l + "\n")
	}
	if f.code == codeBlock && len(lines) > 0 {
		return "```\n" + b.String() + "```\n"
	}
	return b.String()
}

var slackEntities = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Most chats have no way to escape a mention, and some find mentions even in a code block. A zero-width space after the first character
// breaks the markup, and the text looks the same.
const zeroWidthSpace = "\u200b"

var (
	// groupMentions matches the mentions that notify everybody in a chat.
	groupMentions = lazy.Regexp(`(?i)\B@(channel|here|all|everyone|room)\b|<!(channel|here|all|everyone|subteam)|<users/`)
	// chatMarkup matches the start of mentions, of links that hide their target, and of code blocks.
	chatMarkup = lazy.Regexp("<([!@#]|users/|at?\\b)|\\]\\(|``+")
	namedLink  = lazy.Regexp(`<([a-z]+:[^\s<>|]*\|)`)
	// mention matches an @ at the start of a word, so that user@host stays as it is.
	mention = lazy.Regexp(`(^|[^\pL\pN@])(@+)`)
)

func defuseGroupMentions(text string) string {
	return groupMentions().ReplaceAllStringFunc(text, func(found string) string { return found[:1] + zeroWidthSpace + found[1:] })
}

func defuseChat(text string) string {
	text = chatMarkup().ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '`' {
			return strings.Repeat("`"+zeroWidthSpace, len(found))
		}
		return found[:1] + zeroWidthSpace + found[1:]
	})
	text = namedLink().ReplaceAllString(text, "<"+zeroWidthSpace+"${1}")
	return mention().ReplaceAllString(text, "${1}${2}"+zeroWidthSpace)
}
