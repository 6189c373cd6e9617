package service

import (
	"encoding/json"
	"fmt"
	"path/filepath"
)

// sleepRule is the file that lets the user of the system service keep the machine awake. By default polkit allows that only in a local
// session. A service could then take only logind's idle lock, which desktops with their own idle timer ignore.
const sleepRule = "/etc/polkit-1/rules.d/50-" + Name + ".rules"

const sleepRuleText = `// %s. The next install overwrites this file.
// lanjobs keeps this machine awake while tasks run.
polkit.addRule(function(action, subject) {
    if (action.id == "org.freedesktop.login1.inhibit-block-sleep" && subject.user == %s) {
        return polkit.Result.YES;
    }
});
`

// allowSleepLock writes sleepRule for a user. Root needs no rule, and polkit before version 106 has no folder for one.
func allowSleepLock(h Host, user string) error {
	if user == "" || user == "root" || !h.Exists(filepath.Dir(sleepRule)) {
		return removeOwn(h, sleepRule)
	}
	if isForeign(h, sleepRule) {
		return nil
	}
	quoted, _ := json.Marshal(user) // a string can always be marshalled
	return h.WriteFile(sleepRule, fmt.Appendf(nil, sleepRuleText, Mark, quoted), 0o644)
}
