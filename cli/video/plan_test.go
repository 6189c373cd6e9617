package video

import "testing"

func TestOnlyQualityAndNameChangeAfterThePlan(t *testing.T) {
	for s, want := range map[Settings]bool{{CRF: 20, Output: "b.mp4"}: true, {Output: "a.mkv"}: false, {Output: "a.mp4", Resolution: 720}: false} {
		p := Plan{Asked: Settings{Output: "a.mp4"}, Encoding: words("-crf:v 0"), Container: mp4}
		if late, err := p.Update(s); late || (err == nil) != want || want && (p.Encoding[1] != "20" || p.Output != "b.mp4") {
			t.Errorf("%+v: %v, %+v", s, err, p)
		}
	}
}

// The released recipe film finished a job whose retry had changed these.
func TestAChangeThatComesTooLateIsNoError(t *testing.T) {
	for s, want := range map[Settings]bool{{Preset: "slow"}: true, {Careful: true}: true, {PartSeconds: 5}: true, {Input: "renamed.mov"}: false} {
		if late, err := new(Plan).Update(s); late != want || err != nil {
			t.Errorf("%+v: %v, %v", s, late, err)
		}
	}
}
