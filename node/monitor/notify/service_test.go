package notify

import (
	"bufio"
	"encoding/binary"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

var aTest = task.Notification{ID: "t1", Kind: task.NotifyTest, Cluster: "home"}

// realSender uses the network. Its failed jobs have printed the given output.
func realSender(output string) *Sender {
	return New(Config{API: printing(output), Clock: sysclock.New(), Zone: time.UTC})
}

// said returns what a user reads about the delivery of a message, or "" if it was accepted.
func said(t *testing.T, s *Sender, pasted string, n task.Notification) string {
	err := s.Notify(t.Context(), task.Channel{URL: task.SecretURL(pasted)}, n)
	if err == nil {
		return ""
	}
	return err.Error() + " " + task.Explain(err).Hint
}

// expect checks that a delivery fails with a text that contains want, or succeeds if want is "".
func expect(t *testing.T, s *Sender, pasted string, n task.Notification, want string) {
	t.Helper()
	if got := said(t, s, pasted, n); !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("%s gives %q, want %q", pasted, got, want)
	}
}

// serve handles each connection to a new port on loopback, and returns its address.
func serve(t *testing.T, handle func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() { defer c.Close(); handle(c) }()
		}
	}()
	return l.Addr().String()
}

func TestGotifyPriority(t *testing.T) {
	for _, c := range []struct {
		query string
		n     task.Notification
		want  string
	}{{"", aTest, "5"}, {"?priority=2", aTest, "2"}, {"", backupFailed, "8"}, {"?Priority=10", backupFailed, "10"}} {
		if got := deliver(t, channels["gotify"]+c.query, c.n, "").body; !strings.Contains(got, `"priority":`+c.want+",") {
			t.Errorf("%q, %s: want priority %s in %s", c.query, c.n.Kind, c.want, got)
		}
	}
}

func TestServersOfOnesOwnNetwork(t *testing.T) {
	accept := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") })
	plain, signed := httptest.NewServer(accept), httptest.NewUnstartedServer(accept)
	signed.Config.ErrorLog = log.New(io.Discard, "", 0)
	signed.StartTLS()
	defer plain.Close()
	defer signed.Close()
	hosts := strings.NewReplacer("PLAIN", plain.Listener.Addr().String(), "SIGNED", signed.Listener.Addr().String())
	s := realSender("")
	for pasted, want := range map[string]string{
		"ntfy://PLAIN/topic":                                     "?scheme=http",
		"ntfy://PLAIN/topic?priority=4":                          "&scheme=http",
		"ntfy://PLAIN/topic?scheme=http":                         "",
		"ntfy://SIGNED/topic":                                    "?disabletlsverification=yes",
		"ntfy://SIGNED/topic?disabletlsverification=no":          "not trusted",
		"ntfy://SIGNED/topic?disabletlsverification=yes":         "",
		"gotify://PLAIN/AzyoeNS.D4iJLVa":                         "?disabletls=yes",
		"gotify://PLAIN/AzyoeNS.D4iJLVa?disabletls=yes":          "",
		"gotify://SIGNED/AzyoeNS.D4iJLVa":                        "?insecureskipverify=yes",
		"gotify://SIGNED/AzyoeNS.D4iJLVa?insecureskipverify=yes": "",
		"ntfy://SIGNED/topic?skiptlsverify=yes":                  "",
		"mattermost://SIGNED/token?skiptlsverify=yes":            "",
		"mattermost://SIGNED/token?skiptlsverify=no":             "not trusted",
		"https://PLAIN/hook":                                     "Write http://",
		"https://SIGNED/hook?insecureskipverify=yes":             "install it",
	} {
		expect(t, s, hosts.Replace(pasted), aTest, want)
	}
}

func TestMQTTConnectionsAreClosed(t *testing.T) {
	const connect, publish, disconnect, messages = 1, 3, 14, 3
	var published atomic.Int32
	ended := make(chan bool, 2*messages) // for each connection, whether the client has said goodbye
	broker := serve(t, func(c net.Conn) {
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		for in := bufio.NewReader(c); ; {
			first, err := in.ReadByte()
			if err != nil || first>>4 == disconnect {
				ended <- err == nil
				return
			}
			length, _ := binary.ReadUvarint(in)
			_, _ = in.Discard(int(length))
			switch first >> 4 {
			case connect:
				_, _ = c.Write([]byte{0x20, 3, 0, 0, 0}) // CONNACK
			case publish:
				published.Add(1)
			}
		}
	})
	s := realSender("")
	var sends sync.WaitGroup
	for range messages {
		sends.Go(func() { expect(t, s, "mqtt://"+broker+"/alerts", aTest, "") })
	}
	sends.Wait()
	for range messages {
		if !<-ended {
			t.Error("a connection was left open")
		}
	}
	if published.Load() != messages {
		t.Errorf("the broker got %d messages", published.Load())
	}
}
