package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// robot describes the group robots of one chat. They take only their own JSON, and may refuse a message with status 200 and an error code.
type robot struct {
	name       string
	hosts      []string       // of the chat's maker; a company may have its own
	path       *regexp.Regexp // the end of a URL's path; its first group is the same for all robots, so it is no secret
	tokenKey   string         // the query parameter with the secret; "" if the path has it
	body       func(text string) any
	codeFields []string // where an answer has its code, which is 0 for success
	tooFast    []int64  // the codes for too many messages
	pause      time.Duration
	blocked    []int64 // the codes for a message that fails the robot's security settings
}

var robots = sync.OnceValue(func() []robot {
	return []robot{{
		name: "DingTalk", hosts: []string{"oapi.dingtalk.com", "oapi.dingtalk.io"},
		path: regexp.MustCompile(`(/robot/send)/?$`), tokenKey: "access_token",
		body: dingTalkBody, codeFields: []string{"errcode"},
		tooFast: []int64{410100, 130101}, pause: 10 * time.Minute, blocked: []int64{310000},
	}, {
		name: "WeCom", hosts: []string{"qyapi.weixin.qq.com"},
		path: regexp.MustCompile(`(/cgi-bin/webhook/send)/?$`), tokenKey: "key",
		body: dingTalkBody, codeFields: []string{"errcode"},
		tooFast: []int64{45009}, pause: time.Minute,
	}, {
		name: "Feishu", hosts: []string{"open.feishu.cn", "open.larksuite.com"},
		path: regexp.MustCompile(`(/open-apis/bot/v2/hook)/[^/]+/?$`),
		body: feishuBody, codeFields: []string{"code", "StatusCode"},
		tooFast: []int64{11232}, pause: time.Minute, blocked: []int64{19021, 19024},
	}}
})

// dingTalkBody returns a text message of DingTalk. That of WeCom is the same.
func dingTalkBody(text string) any {
	return map[string]any{"msgtype": "text", "text": map[string]string{"content": text}}
}

func feishuBody(text string) any {
	return map[string]any{"msg_type": "text", "content": map[string]string{"text": text}}
}

const (
	// robotKeyword begins each message, because a robot may accept only messages with a word that its owner has chosen.
	robotKeyword = "lanjobs"
	robotAdvice  = "In the robot's security settings, choose the keyword " + robotKeyword + " and no signature."
)

// robotForm leaves room for the keyword and an escaped title within the 2,048 bytes of WeCom, which allows the least.
var robotForm = form{limit: 1500, defuse: defuseChat}

// robotAt returns the robot whose URLs look like this one, or nil.
func robotAt(to *url.URL) *robot {
	for _, r := range robots() {
		hasToken := r.tokenKey == "" || to.Query().Has(r.tokenKey)
		if r.path.MatchString(to.Path) && (hasToken || r.isMakers(to)) {
			return &r
		}
	}
	return nil
}

func (r *robot) isMakers(to *url.URL) bool {
	return slices.Contains(r.hosts, strings.ToLower(to.Hostname()))
}

// code returns the code in an answer, if it has one. A code may be written as a string.
func (r *robot) code(answer []byte) (code int64, found bool) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(answer, &fields) // other answers have no code
	for _, name := range r.codeFields {
		var number json.Number
		_ = json.Unmarshal(fields[name], &number) // it stays empty
		if code, err := number.Int64(); err == nil {
			return code, true
		}
	}
	return 0, false
}

// refuses reports whether an answer has a code other than that of success. Many relays write 200 for success, and no robot refuses with it.
func (r *robot) refuses(answer []byte) bool {
	code, _ := r.code(answer)
	return code != 0 && code != http.StatusOK
}

// secretsIn returns a robot's URL without the words that all such URLs have. Else redact would hide "token" in "token is not exist".
func (r *robot) secretsIn(to *url.URL) string {
	common := r.path.FindStringSubmatch(to.Path)[1]
	query := to.Query()
	query["k"] = append(query["k"], query[r.tokenKey]...) // redact ignores a key of one letter
	query.Del(r.tokenKey)
	secrets := url.URL{Scheme: to.Scheme, User: to.User, Host: to.Host, Path: strings.Replace(to.Path, common, "", 1), RawQuery: query.Encode()}
	return secrets.String()
}

// tellRobot posts a message as a robot needs it. Only the code of success counts as a delivery.
func (s *Sender) tellRobot(ctx context.Context, r *robot, to *url.URL, n *task.Notification, m message) error {
	if n.Kind == task.NotifyTest && to.Query().Has("sign") && to.Query().Has("timestamp") {
		return invalid("the signature in this URL expires within an hour, so later alerts would be refused.", robotAdvice+" Remove timestamp and sign from the URL.")
	}
	body, err := json.Marshal(r.body("[" + robotKeyword + "] " + m.whole()))
	if err != nil {
		return err
	}
	e := s.exchange(ctx, r.secretsIn(to), n)
	_, err = e.request(http.MethodPost, to.String(), "application/json; charset=utf-8", body)
	code, hasCode := r.code(e.answer)
	switch {
	case code != 0 && !namesPause(err):
		return keepingPause(r.refusal(code, e.reason(e.answer)), err)
	case err == nil && !hasCode:
		return fmt.Errorf("%s did not answer as a %s robot does%s", to.Hostname(), r.name, e.reason(e.answer))
	}
	return err
}

// keepingPause returns a robot's refusal. If the error of the HTTP status calls for a pause, the result does too.
func keepingPause(refusal, status error) error {
	if !needsPause(status) || namesPause(refusal) {
		return refusal
	}
	tooMany := &task.RetryLaterError{Err: errors.New("it gets too many requests")}
	return fmt.Errorf("%w; %w", refusal, tooMany) // RetryLaterError would hide the advice of an error inside it
}

// refusal returns the error for a code other than 0. reason is as exchange.reason returns it.
func (r *robot) refusal(code int64, reason string) error {
	err := fmt.Errorf("the %s robot refused the message with code %d%s", r.name, code, reason)
	switch {
	case slices.Contains(r.tooFast, code):
		return &task.RetryLaterError{Err: fmt.Errorf("%w; it needs a pause of %s", err, duration.Long(r.pause.Seconds())), Wait: r.pause}
	case slices.Contains(r.blocked, code):
		return invalid(err.Error()+".", robotAdvice)
	}
	return err
}
