package jobs

import (
	"strings"

	"lanjobs/cli/command"
)

// setPairs parses the --set flags. A name without a value gets its value from the environment, which keeps secrets out of the process list.
func setPairs(c *command.Call) (map[string]string, error) {
	out := map[string]string{}
	for _, word := range c.Flags.StringSlice("set") {
		name, value, ok := strings.Cut(word, "=")
		if !strings.HasPrefix(name, "env.") || name == "env." {
			return nil, c.Usage("--set %q: write --set env.NAME=VALUE", word)
		}
		if own := strings.TrimPrefix(name, "env."); !ok {
			if value = c.Machine.Getenv(own); value == "" {
				return nil, c.Usage("--set %s: %s is not set in your environment; write --set %s=VALUE", word, own, word)
			}
		}
		out[name] = value
	}
	return out, nil
}
