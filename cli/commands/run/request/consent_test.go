package request

import (
	"strings"
	"testing"
)

func TestConsentIsRefusedWhereItCanHaveNoEffectOrWouldStand(t *testing.T) {
	const list = " --each *.a --results {} -- x"
	for text, want := range map[string]string{
		"--sync --skip-existing" + list:                       "",
		"--schedule 1h --skip-existing" + list:                "",
		"--sync --force --second-pass --accept a" + list:      "",
		"--sync --accept=" + list:                             "--accept is empty",
		"--sync --second-pass" + list:                         "needs --force",
		"--sync --force --second-pass --skip-existing" + list: "cannot be used together",
		"--schedule 1h --sync --accept a" + list:              "--accept and --schedule",
		"--schedule 1h --sync --skip-existing" + list:         "--skip-existing and --schedule",
		"--schedule 1h --sync --force --second-pass" + list:   "--second-pass and --schedule",
		"--schedule 1h --skip-existing job.yaml":              "--skip-existing and --schedule",
		"--accept a" + list:                                   "needs --sync",
		"--force --second-pass" + list:                        "needs --sync",
		"--skip-existing job.yaml":                            "needs --sync",
	} {
		r, err := typeWords(strings.Fields(text))
		if err == nil && !r.Results.Sync {
			err = r.CheckWithoutSync()
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want %q", text, err, want)
		}
	}
}
