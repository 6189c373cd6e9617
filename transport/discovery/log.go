package discovery

import (
	"context"
	"log"
	"log/slog"
	"strings"
)

// lineWriter takes the lines of a standard logger.
type lineWriter func(line string)

func (w lineWriter) Write(b []byte) (int, error) {
	w(strings.TrimRight(string(b), "\n"))
	return len(b), nil
}

// gossipLogger sends memberlist's log to slog at debug level, except that blocked UDP is a warning. hook is called with each line.
func gossipLogger(l *slog.Logger, hook func(line string)) *log.Logger {
	return log.New(lineWriter(func(line string) {
		hook(line)
		level := slog.LevelDebug
		if strings.HasPrefix(line, "[WARN]") && strings.Contains(line, "UDP probes failed") {
			level = slog.LevelWarn
		}
		if l.Enabled(context.Background(), level) {
			l.Log(context.Background(), level, "gossip", "line", line)
		}
	}), "", 0)
}
