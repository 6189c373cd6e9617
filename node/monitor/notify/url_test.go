package notify

import (
	"cmp"
	"testing"
)

func TestServiceURL(t *testing.T) {
	for pasted, want := range map[string]string{
		"https://ntfy.sh/home-7f3k":                                         "ntfy://ntfy.sh/home-7f3k",
		"https://hooks.slack.com/services/T01234567/B01234567/abcdefghijkl": "slack://hook:T01234567-B01234567-abcdefghijkl@webhook",
		"https://hooks.slack.com/triggers/T01234567/1/2":                    "",
		"https://discord.com/api/webhooks/123/abc_D-e":                      "discord://abc_D-e@123?splitlines=no",
		"https://discordapp.com/api/v10/webhooks/123/abc?thread_id=9":       "discord://abc@123?splitlines=no&thread_id=9",
		"https://api.telegram.org/bot123:AbC/sendMessage?chat_id=-100":      "telegram://123:AbC@telegram?chats=-100",
		"https://chat.googleapis.com/v1/spaces/A/messages?key=k&token=t":    "googlechat://chat.googleapis.com/v1/spaces/A/messages?key=k&token=t",
		"smtps://anna%40example.org:p%2Fw@mail.example.org?to=bob@example.org": "smtp://anna%40example.org:p%2Fw@mail.example.org:465/" +
			"?encryption=ImplicitTLS&from=anna%40example.org&fromname=lanjobs&requirestarttls=yes&to=bob%40example.org",
		"smtp://[::1]:25?to=bob@example.org,c@d.e&from=x@y.z&requirestarttls=no":       "smtp://[::1]:25/?from=x%40y.z&fromname=lanjobs&requirestarttls=no&to=bob%40example.org%2Cc%40d.e",
		"https://api.telegram.org/bot1:A/sendMessage?chat_id=-100&message_thread_id=7": "telegram://1:A@telegram?chats=-100%3A7",
		"smtp://m/?fromAddress=x@y.z&toaddresses=a@b.c,%20d@e.f":                       "smtp://m:587/?from=x%40y.z&fromname=lanjobs&requirestarttls=yes&to=a%40b.c%2Cd%40e.f",
		"smtp://m/?to=a@b.c&to=d@e.f":                                                  "smtp://m:587/?from=a%40b.c&fromname=lanjobs&requirestarttls=yes&to=a%40b.c%2Cd%40e.f",
		"pushover://shoutrrr:token@user/?devices=phone":                                "pushover://shoutrrr:token@user/?devices=phone",
		"http://ha.local:8123/api/webhook/x":                                           "",
		"https://example.org":                                                          "",
	} {
		if got, err := serviceURL(pasted); err != nil || got.String() != cmp.Or(want, pasted) {
			t.Errorf("%s became\n%q (%v), want\n%q", pasted, got, err, want)
		}
	}
	for _, pasted := range []string{"", "phone", "ntfy.sh/topic", "https:///x", "https://api.telegram.org/bot123:AbC/getUpdates", "smtps://mail.example.org", "logger://x",
		"smtp://me:p@ss/x@mini?to=a@b.c"} {
		if got, err := serviceURL(pasted); err == nil {
			t.Errorf("%q was taken and became %q", pasted, got)
		}
	}
}

func TestRedactKeepsOtherText(t *testing.T) {
	for text, want := range map[string]string{
		"lookup ntfy.sh: no such host":                 "lookup ntfy.sh: no such host",
		"401: user anna, password hunter2, key a-b=c?": "401: user ••••, password ••••, key ••••?",
		"/in/HUNTER2%2Fx":                              "/in/••••%2Fx",
	} {
		if got := redact(text, "https://anna:hunter2@ntfy.sh/topic?no=no&k=a-b%3Dc"); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}
