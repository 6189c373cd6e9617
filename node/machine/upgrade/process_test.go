package upgrade

import (
	"strings"
	"testing"
)

func TestLastMessageExplainsAnEnd(t *testing.T) {
	for output, want := range map[string]string{
		"": "exit status 2",
		"level=INFO msg=runs\npanic: no such map\n\ngoroutine 1 [running]:\nmain.main()\n": "exit status 2: panic: no such map",
		"level=INFO msg=runs\nlanjobs: the port is in use.\n      Choose another.\n":       "exit status 2: lanjobs: the port is in use.",
		"\x1b[31mred\x1b[0m\r\n":        "exit status 2: red",
		"x" + strings.Repeat("é", 1000): "exit status 2: x" + strings.Repeat("é", maxMessage/2-1),
	} {
		m := &lastMessage{}
		for _, b := range []byte(output) { // a pipe may cut the output anywhere
			_, _ = m.Write([]byte{b})
		}
		if got := m.after("exit status 2"); got != want {
			t.Errorf("%q gives %q, want %q", output, got, want)
		}
	}
}
