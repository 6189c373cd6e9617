package preflight

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task/text/plaintext"
)

func TestValuesOfEnvFiles(t *testing.T) {
	for written, want := range map[string]string{
		`abc123  # checked`: "abc123",
		`abc123 # it's ok`:  "abc123",
		`abc123  #checked`:  "abc123",
		"abc123\t#checked":  "abc123",
		`it's # note`:       "it's",
		` # none yet`:       "",
		`"Summer" # note`:   "Summer",
		`'Summer' #note`:    "Summer",
		`"a # b" # note`:    "a # b",
		`"a" # not "b"`:     "a",
		`"" # note`:         "",
		"a # gepr\xfcft":    "a",
		`~/backups # note`:  "/home/anna/backups",

		// These may be passwords, and stay whole.
		`pa#ss`:            `pa#ss`,
		`pa# ss`:           `pa# ss`,
		`pass #`:           `pass #`,
		`#fff`:             `#fff`,
		` #fff`:            `#fff`,
		`Issue #5`:         `Issue #5`,
		`"a # b"`:          `a # b`,
		`"pa" #ss"`:        `pa" #ss`,
		`"a \"b # c\" d"`:  `a \"b # c\" d`,
		`--title "a # b"`:  `--title "a # b"`,
		`"{"c": "#fff"}"`:  `{"c": "#fff"}`,
		`"open`:            `"open`,
		`"~/x"`:            `~/x`,
		`$HOME ${HOME} \n`: `$HOME ${HOME} \n`,
	} {
		v := &vars{index: map[string]int{}}
		v.set("HOME", "/home/anna")
		err := v.addFile("a.env", []byte("A="+written+"\n"))
		if got, _ := v.get("A"); got != want || err != nil {
			t.Errorf("A=%s: got %q (%v), want %q", written, got, err, want)
		}
	}
}

func TestEnvFilesAsPeopleSaveThem(t *testing.T) {
	for name, data := range map[string]string{
		"CR":                    "# secrets\rA=pä\rB=2\r",
		"UTF-16":                string(plaintext.UTF16("A=pä\r\nB=2\r\n")),
		"two joined files":      "\uFEFFA=pä\r\n\uFEFFB=2",
		"code page in comments": "# gepr\xfcft\nA=pä\nB=2\n",
	} {
		v := &vars{index: map[string]int{}}
		if err := v.addFile("a.env", []byte(data)); err != nil || !slices.Equal(v.environ(), []string{"A=pä", "B=2"}) {
			t.Errorf("%s: %q, %v", name, v.environ(), err)
		}
	}
}

func TestEnvFileThatIsNotTextIsRefused(t *testing.T) {
	for data, want := range map[string]string{
		"A=1\r\nB=secret\xe4\r\n":                           "a.env line 2 is not UTF-8",
		string(plaintext.UTF16("A=1\r\n")) + "B=secret\r\n": "a.env line 2 is not UTF-16",
		string(plaintext.UTF16("# a\r\nA=secret\r\n")[2:]):  "save the file as UTF-8",
		"A=secret\nB\x00=\x002\x00\n\x00":                   "a.env line 2 has a NUL",
	} {
		err := (&vars{index: map[string]int{}}).addFile("a.env", []byte(data))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v, want %s", data, err, want)
		}
	}
}
