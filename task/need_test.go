package task

import "testing"

func TestMessageOfAnOlderNodeBecomesANeed(t *testing.T) {
	st := StageSpec{Paths: []string{"/mnt", "/mnt/nas"}, Programs: []string{"cc"}, User: "anna", Run: "x", Shell: "zsh"}
	for message, want := range map[string]Need{"path /mnt/nas does not exist": {NeedFolder, "/mnt/nas"}, "user anna: unknown": {NeedUser, "anna"},
		"shell zsh: not on PATH": {NeedShell, "zsh"}, "program cc: not on PATH (/mnt/nas/bin)": {NeedProgram, "cc"}, "no disks yet": {}} {
		if got := st.Lacked(Need{}, message); got != want {
			t.Errorf("%q: %q, want %q", message, got, want)
		}
	}
	if typed := (Need{NeedFile, "a"}); st.Lacked(typed, "path /mnt: a") != typed {
		t.Error("a message has overruled the typed field")
	}
}
