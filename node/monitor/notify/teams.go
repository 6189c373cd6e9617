package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"lanjobs/task"
)

// teamsBody is the JSON for a Microsoft workflow. The standard workflow of Teams posts the attachments. A workflow of the user's own may read
// the fields that every webhook gets.
type teamsBody struct {
	webhookBody
	Type        string           `json:"type"`
	Attachments []cardAttachment `json:"attachments"`
}

type cardAttachment struct {
	ContentType string       `json:"contentType"`
	Content     adaptiveCard `json:"content"`
}

type adaptiveCard struct {
	Type    string     `json:"type"`
	Version string     `json:"version"`
	Body    []cardLine `json:"body"`
}

// cardLine is a RichTextBlock. Unlike a TextBlock, it does not read its text as Markdown.
type cardLine struct {
	Type    string    `json:"type"`
	Inlines []textRun `json:"inlines"`
}

type textRun struct {
	Type   string `json:"type"`
	Text   string `json:"text"`
	Weight string `json:"weight,omitempty"`
	Color  string `json:"color,omitempty"`
}

// cardColours converts the colours of a teams:// URL into those of a card.
var cardColours = map[string]string{
	"": "", "default": "", "dark": "dark", "light": "light", "accent": "accent", "blue": "accent", "good": "good", "green": "good", "success": "good",
	"warning": "warning", "warn": "warning", "orange": "warning", "yellow": "warning", "attention": "attention", "red": "attention", "danger": "attention",
}

// teams posts a message as an Adaptive Card to the workflow in the option "host".
func (s *Sender) teams(ctx context.Context, to *url.URL, n *task.Notification, m message) error {
	given := options(to)
	workflow := given.Get("host")
	colour, known := cardColours[strings.ToLower(given.Get("color"))]
	for _, key := range []string{"host", "color", "title"} {
		given.Del(key)
	}
	switch {
	case workflow == "" || len(given) > 0: // other keys come from a workflow URL that is not escaped
		return invalid("this Teams URL has no complete workflow.", "Paste the URL that the workflow gives you, beginning with https://")
	case !known:
		return invalid("Teams does not have this color.", "Write accent, good, warning, attention, dark or light.")
	}
	card := adaptiveCard{Type: "AdaptiveCard", Version: "1.2"}
	add := func(run textRun) {
		run.Type = "TextRun"
		card.Body = append(card.Body, cardLine{Type: "RichTextBlock", Inlines: []textRun{run}})
	}
	add(textRun{Text: m.title, Weight: "bolder", Color: colour})
	for l := range strings.SplitSeq(m.text, "\n") {
		add(textRun{Text: cmp.Or(l, " ")})
	}
	body, err := json.Marshal(teamsBody{webhookBody{m.whole(), n}, "message", []cardAttachment{{"application/vnd.microsoft.card.adaptive", card}}})
	if err != nil {
		return err
	}
	_, err = s.exchange(ctx, workflow, n).request(http.MethodPost, workflow, "application/json", body)
	return err
}
