package service

import (
	"encoding/json"
	"fmt"
	"path"
)

// sleepRule is the file that lets the user of the system service keep the machine awake. By default polkit allows that only in a local
// session. A service could then take only logind's idle lock, which desktops with their own idle timer ignore. With --wake auto,
// the file also lets that user put the machine to sleep.
const sleepRule = "/etc/polkit-1/rules.d/50-" + Name + ".rules"

const sleepRuleText = `// %s. The next install overwrites this file.
// lanjobs keeps this machine awake while tasks run.
polkit.addRule(function(action, subject) {
    if (action.id == "org.freedesktop.login1.inhibit-block-sleep" && subject.user == %s) {
        return polkit.Result.YES;
    }
});
`

// suspendRuleText does not allow ignoring the locks of other programs. logind asks for the second action while another user has a
// session, even if that is only a login screen.
const suspendRuleText = `// lanjobs puts this machine back to sleep after it has woken it (--wake auto).
polkit.addRule(function(action, subject) {
    if ((action.id == "org.freedesktop.login1.suspend" || action.id == "org.freedesktop.login1.suspend-multiple-sessions") && subject.user == %s) {
        return polkit.Result.YES;
    }
});
`

// allowSleepActions writes sleepRule for the user of a service. Root needs no rule, and polkit before version 106 has no folder for one.
func allowSleepActions(h Host, spec Spec) error {
	user := spec.User
	if user == "" || user == "root" || !h.Exists(path.Dir(sleepRule)) {
		return removeOwn(h, sleepRule)
	}
	if isForeign(h, sleepRule) {
		return nil
	}
	quoted, _ := json.Marshal(user) // a string can always be marshalled
	text := fmt.Appendf(nil, sleepRuleText, Mark, quoted)
	if spec.Wakes {
		text = fmt.Appendf(text, suspendRuleText, quoted)
	}
	return h.WriteFile(sleepRule, text, 0o644)
}
