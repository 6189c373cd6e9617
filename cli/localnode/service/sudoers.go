package service

import (
	"context"
	"errors"
	"fmt"
	"regexp"
)

// wakeRule is the file that lets the user of a Mac's system service set the alarm and ask for a sleep. pmset does both only for root.
const wakeRule = "/etc/sudoers.d/" + Name

// wakeRuleText has no *, which would allow any further arguments, and so every setting of pmset.
const wakeRuleText = `# %[1]s. The next install overwrites this file.
# lanjobs wakes this Mac for its work, and puts it back to sleep.
"%[2]s" ALL = (root) NOPASSWD: /usr/bin/pmset schedule wake %[3]s lanjobs, /usr/bin/pmset schedule cancel wake %[3]s lanjobs, /usr/bin/pmset sleepnow
`

const wakeRuleTime = `[0-9][0-9]/[0-9][0-9]/[0-9][0-9] [0-9][0-9]\:[0-9][0-9]\:[0-9][0-9]`

// allowPmset writes wakeRule if the service needs it, and removes it otherwise.
func allowPmset(ctx context.Context, h Host, spec Spec) error {
	switch {
	case !spec.Wakes || spec.User == "" || spec.User == "root":
		return removeOwn(h, wakeRule)
	case isForeign(h, wakeRule):
		return nil
	case !regexp.MustCompile(`^[\pL\d_][\pL\d_.@ -]*$`).MatchString(spec.User):
		return fmt.Errorf("a rule of sudo cannot name the user %q", spec.User)
	}
	// A wrong rule can lock everybody out of sudo. sudo skips files whose name has a dot, so the draft does no harm.
	text, draft := fmt.Appendf(nil, wakeRuleText, Mark, spec.User, wakeRuleTime), wakeRule+".new"
	if err := h.WriteFile(draft, text, 0o440); err != nil {
		return err
	}
	_, err := h.Run(ctx, "/usr/sbin/visudo", "-c", "-f", draft)
	if err := errors.Join(err, h.Remove(draft)); err != nil {
		return err
	}
	return h.WriteFile(wakeRule, text, 0o440)
}
