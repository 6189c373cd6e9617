package notify

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"lanjobs/task"
)

// whole returns a request's URL and body as one text.
func whole(r *http.Request) string {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
	}
	return r.URL.String() + " " + string(body)
}

// In each URL, the recipient with 1111 fails and the one with 2222 works.
var twoRecipients = map[string]string{
	"ifttt":                "ifttt://key?events=e1111,e2222",
	"matrix":               "matrix://:token@nas?rooms=!1111:nas,!2222:nas",
	"matrix without rooms": "matrix://:token@nas",
	"pushbullet":           "pushbullet://" + strings.Repeat("t", 34) + "/d1111/d2222",
	"signal":               "signal://nas:8080/+15550000/+15551111/+15552222",
	"telegram":             "telegram://110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw1@telegram?chats=1111,2222,2222",
	"twilio":               "twilio://AC" + strings.Repeat("0", 32) + ":token@+15550000/+15551111/+15552222",
}

func TestEachRecipientGetsAMessageOnce(t *testing.T) {
	const silent = 0
	for kind, pasted := range twoRecipients {
		for _, failure := range []int{403, 502, silent} {
			synctest.Test(t, func(t *testing.T) {
				var mu sync.Mutex
				got, status := map[string]int{}, failure
				s := sender(answer(404, "{}"), func(r *http.Request) (*http.Response, error) {
					asked, who := whole(r), "2222"
					if strings.Contains(asked, "1111") {
						who = "1111"
					}
					switch {
					case strings.Contains(asked, "/joined_rooms"):
						return answer(200, `{"joined_rooms":["!1111:nas","!2222:nas"]}`)(r)
					case who == "1111" && status == silent:
						<-r.Context().Done()
						return nil, r.Context().Err()
					case who == "1111" && status != 200:
						return answer(status, "{}")(r)
					case strings.Contains(asked, "/join/"):
						return answer(200, `{"room_id":"!`+who+`:nas"}`)(r)
					}
					mu.Lock()
					defer mu.Unlock()
					got[who]++
					return accept(r)
				})
				ch := task.Channel{URL: task.SecretURL(pasted)}
				for range 2 {
					err := s.Notify(t.Context(), ch, backupFailed)
					if partly, ok := errors.AsType[*task.PartlyDeliveredError](err); !ok || partly.IsFinal != (failure == 403) {
						t.Errorf("%s, status %d: got %#v, want a partial delivery that is final only for 403", kind, failure, err)
					}
				}
				status = 200
				if err := s.Notify(t.Context(), ch, backupFailed); err != nil || got["1111"] != 1 || got["2222"] != 1 {
					t.Errorf("%s, status %d: got the messages %v and %v, want one each", kind, failure, got, err)
				}
			})
		}
	}
}
