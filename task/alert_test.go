package task_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestSecretURLShowsNoSecret(t *testing.T) {
	for url, want := range map[task.SecretURL]string{
		"https://ntfy.sh/SECRET":                           "ntfy.sh/••••",
		"https://anna:SECRET@hooks.example.com:99/?SECRET": "hooks.example.com/••••",
		"pushover://shoutrrr:SECRET@SECRET/":               "pushover:••••",
		"smtp://me:p@SECRET/x@mini:2525?to=a@b.c":          "smtp:••••",
		"https://me:p@SECRET?x@nas/hook":                   "https:••••",
		"smtp://me:SECRET@mini?to=a@b.c":                   "mini/••••",
		"SECRET":                                           "••••",
		"https://bad host/%zzSECRET":                       "https:••••",
		"ntfy.sh/••••":                                     "ntfy.sh/••••",
	} {
		var log strings.Builder
		slog.New(slog.NewTextHandler(&log, nil)).Info("x", "url", url)
		data, err := json.Marshal(task.Channel{Name: "phone", URL: url})
		shown := fmt.Sprint(url, fmt.Sprintf("%v %+v %#v %q", url, task.Channel{URL: url}, task.Channel{URL: url}, url), string(data), err, log.String())
		if url.String() != want || strings.Contains(shown, "SECRET") {
			t.Errorf("%s is shown as %s, and in %s", url.Reveal(), url, shown)
		}
	}
}

func TestAlertsAreChosenBySubjectOrRule(t *testing.T) {
	a := task.Alert{Rule: "job_failed", Subject: "job=backup"}
	for selector, want := range map[task.Subject]bool{"": true, "job=backup": true, "rule=job_failed": true, "job=other": false, "queue=backup": false, "rule=backlog": false} {
		if a.Matches(selector) != want {
			t.Errorf("%q matches: %v", selector, !want)
		}
	}
	if a.Group() != "job=backup" || (&task.Alert{Subject: "node=nas"}).Group() != "machines" || (&task.Alert{}).Group() != "machines" {
		t.Error("wrong groups")
	}
}

func TestChannelURLsAreCheckedBeforeTheyAreStored(t *testing.T) {
	for url, advice := range map[task.SecretURL]string{
		"smtp://me:p@SECRET/x@mini:2525?to=a@b.c": "%2F",
		"smtp://me:SECRET#word@mini?to=a@b.c":     "%23",
		"smtp://me:p@SECRET?x@mini?to=a@b.c":      "%3F",
		"smtps://me:123/SECRET@mini?to=a@b.c":     "%2F",
		"ntfy://me:100%SECRET@nas/topic":          "%25",
		"ping:https://me:p@SECRET#x@nas/ping":     "%23",
		"https://me:SECRET/x@nas/hook":            "%2F",
		"smtp://me:SECRET^@mini?to=a@b.c":         "hex",
		"https://hc-ping.com/SECRET":              "ping:",
		"https://hc-ping.com/SECRET/0":            "ping:",
		"http://nas/api/push/SECRET?status=up":    "ping:",

		"smtp://me@example.org:p@ss@mini:25?to=a@b.c": "",
		"smtp://me:p%2Fw@mini/?to=a@b.c":              "",
		"http://nas:8080/hooks/@anna":                 "",
		"telegram://1:A@telegram?chats=@news":         "",
		"generic://nas:8080/x?@Authorization=y":       "",
		"pushbullet://token/anna@example.org":         "",
		"job:run: curl http://me:p@ss/x@nas":          "",
		"ping:https://hc-ping.com/uuid":               "",
		"https://hc-ping.com/uuid/fail":               "",
		"https://hc-ping.com/uuid/1":                  "",
		"http://nas/api/push/abc?status=down":         "",
	} {
		err := url.Check()
		if advice == "" {
			if err != nil {
				t.Errorf("%s: %v", url.Reveal(), err)
			}
		} else if !errors.Is(err, task.ErrInvalid) || !strings.Contains(task.Explain(err).Hint, advice) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v, want advice with %s", url.Reveal(), err, advice)
		}
	}
}
