package notify

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

const (
	dingTalkPath = "/robot/send?access_token=s3cretToken"
	weComPath    = "/cgi-bin/webhook/send?key=s3cret-7aoc"
	feishuPath   = "/open-apis/bot/v2/hook/s3cret-4468"
	dingTalk     = "https://oapi.dingtalk.com" + dingTalkPath
	weCom        = "https://qyapi.weixin.qq.com" + weComPath
	feishu       = "https://open.feishu.cn" + feishuPath
)

// group stands in for the robots of all three chats, each with the keyword lanjobs.
type group struct {
	requests int
	shown    []string
}

func (g *group) serve(r *http.Request) (*http.Response, error) {
	g.requests++
	var got struct {
		Type       string `json:"msgtype"`
		FeishuType string `json:"msg_type"`
		Text       struct{ Content string }
		Content    struct{ Text string }
	}
	err := json.NewDecoder(r.Body).Decode(&got)
	kind, text := got.Type, got.Text.Content
	status, refused, accepted := 200, `{"errcode":40008,"errmsg":"invalid message type"}`, `{"errcode":0,"errmsg":"ok"}`
	if strings.Contains(r.URL.Path, "/open-apis/") {
		kind, text = got.FeishuType, got.Content.Text
		status, refused, accepted = 400, `{"code":9499,"msg":"Bad Request","data":{}}`, `{"StatusCode":0,"code":0,"data":{},"msg":"success"}`
	}
	isValid := err == nil && kind == "text" && len(text) <= 2048
	if !isValid || !strings.Contains(text, "lanjobs") || !strings.Contains(r.URL.String(), "s3cret") {
		return answer(status, refused)(r)
	}
	g.shown = append(g.shown, text)
	return answer(200, accepted)(r)
}

func TestRobotsShowEachMessageOnce(t *testing.T) {
	resolved := task.Notification{Kind: task.NotifyClosed, Cluster: "home", Alerts: []task.Alert{{Text: "nas is offline", Since: 1000, Until: 9000}}}
	long := backupFailed
	long.Alerts = nil
	for range 9 {
		long.Alerts = append(long.Alerts, task.Alert{Text: strings.Repeat("`", 300), Fix: strings.Repeat("备份", 500), Job: "j7"})
	}
	for pasted, requests := range map[string]int{
		dingTalk: 1, weCom: 1, feishu: 1, "https://OAPI.dingtalk.io" + dingTalkPath: 1, "https://open.larksuite.com" + feishuPath: 1,
		"http://chat:8099" + dingTalkPath: 2, "https://chat/wecom" + weComPath: 2, "https://chat" + feishuPath: 2,
	} {
		for _, n := range []task.Notification{aTest, backupFailed, resolved, long} {
			var g group
			expect(t, sender(printing(`<at user_id="all"></at> <@all> @all`), g.serve), pasted, n, "")
			if len(g.shown) != 1 || g.requests != requests {
				t.Fatalf("%s shows %q after %d requests", pasted, g.shown, g.requests)
			}
			text := g.shown[0]
			if !strings.Contains(text, "home: ") || strings.Contains(text, "<at") || strings.Contains(text, "@all") {
				t.Errorf("%s shows %q", pasted, text)
			}
		}
	}
}

func TestARobotsRefusalIsAFailure(t *testing.T) {
	for _, c := range []struct {
		pasted, body, want string
		pause              time.Duration
	}{
		{dingTalk, `{"errcode":310000,"errmsg":"keywords not in content"}`, "310000: keywords not in content. In the robot's security settings", 0},
		{dingTalk, `{"errcode":"300005","errmsg":"token is not exist"}`, "300005: token is not exist", 0},
		{dingTalk, `{"errcode":400101,"errmsg":"令牌s3cretToken不存在"}`, "令牌" + hidden + "不存在", 0},
		{dingTalk, `{"errcode":410100}`, "410100", 10 * time.Minute},
		{dingTalk, `<html>Please log in</html>`, "did not answer as a DingTalk robot", 0},
		{dingTalk, `{"errcode":"0","errmsg":"ok"}`, "", 0},
		{weCom, `{"errcode":93000,"errmsg":"invalid webhook url s3cret-7aoc"}`, "invalid webhook url " + hidden, 0},
		{weCom, `{"errcode":45009,"errmsg":"api freq out of limit"}`, "out of limit", time.Minute},
		{feishu, `{"code":19024,"msg":"Key Words Not Found"}`, "keyword lanjobs", 0},
		{feishu, `{"code":19001,"msg":"hook s3cret-4468 is invalid"}`, "hook " + hidden + "-" + hidden + " is invalid", 0},
		{feishu, `{"code":11232,"msg":"frequency limited"}`, "11232", time.Minute},
		{feishu, `{"StatusCode":0,"StatusMessage":"success"}`, "", 0},
		{"http://chat" + dingTalkPath, `{"errcode":400102,"errmsg":"the robot is off"}`, "the robot is off", 0},
	} {
		for _, n := range []task.Notification{aTest, backupFailed} {
			s := sender(answer(404, "{}"), answer(200, c.body))
			expect(t, s, c.pasted, n, c.want)
			var pause time.Duration
			err := s.Notify(t.Context(), task.Channel{URL: task.SecretURL(c.pasted)}, n)
			if later, ok := errors.AsType[*task.RetryLaterError](err); ok {
				pause = later.Wait
			}
			if pause != c.pause {
				t.Errorf("%s asks for a pause of %s", c.body, pause)
			}
		}
	}
}

func TestASignatureThatExpiresFailsTheTest(t *testing.T) {
	var g group
	s := sender(answer(404, "{}"), g.serve)
	expect(t, s, dingTalk+"&timestamp=1&sign=x", aTest, "expires")
	expect(t, s, dingTalk+"&timestamp=1&sign=x", backupFailed, "")
}

func TestOtherWebhooksGetOurJSONOnceAndAreJudgedByStatus(t *testing.T) {
	for pasted, body := range map[string]string{
		"http://relay/robot/send":                                       `{"errcode":1}`,
		"http://relay" + dingTalkPath:                                   "ok",
		"http://relay" + weComPath:                                      `{"errcode":0}`,
		"http://relay/n8n" + dingTalkPath:                               `{"code":200}`,
		"http://relay/n8n" + feishuPath:                                 `{"code":200,"msg":"success"}`,
		"http://relay" + feishuPath:                                     "",
		"https://n8n/webhook/1":                                         `{"code":200,"errcode":1}`,
		"https://qyapi.weixin.qq.com/cgi-bin/wedoc/smartsheet/webhook?": `{"errcode":1}`,
	} {
		var got []string
		s := sender(answer(404, "{}"), func(r *http.Request) (*http.Response, error) {
			text, _ := io.ReadAll(r.Body)
			got = append(got, string(text))
			return answer(200, body)(r)
		})
		expect(t, s, pasted, backupFailed, "")
		if len(got) != 1 || !strings.HasPrefix(got[0], `{"text":"home: backup failed`) {
			t.Errorf("%s got %q", pasted, got)
		}
	}
}

func TestARobotsCodeKeepsItsPauseAndAdviceWithStatus429(t *testing.T) {
	for _, c := range []struct {
		pasted, body, want string
		pause              time.Duration
	}{
		{feishu, `{"code":11232,"msg":"frequency limited"}`, "11232", time.Minute},
		{feishu, `{"code":19024,"msg":"Key Words Not Found"}`, "keyword lanjobs", 0},
		{"http://chat" + dingTalkPath, `{"errcode":410100}`, "410100", 10 * time.Minute},
	} {
		s := sender(answer(404, "{}"), answer(429, c.body))
		expect(t, s, c.pasted, backupFailed, c.want)
		err := s.Notify(t.Context(), task.Channel{URL: task.SecretURL(c.pasted)}, backupFailed)
		if later, needsPause := errors.AsType[*task.RetryLaterError](err); !needsPause || later.Wait != c.pause {
			t.Errorf("%s gives %#v", c.body, err)
		}
	}
}
