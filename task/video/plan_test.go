package video

import "testing"

func TestOnlyQualityAndNameChangeAfterThePlan(t *testing.T) {
	for s, want := range map[Settings]bool{{CRF: 20, Output: "b.mp4"}: true, {Output: "a.mkv"}: false, {Output: "a.mp4", Resolution: 720}: false} {
		p := Plan{Asked: Settings{Output: "a.mp4"}, Encoding: words("-crf:v 0"), layout: layout{Container: mp4}}
		if got := p.Update(s); got != want || got && (p.Encoding[1] != "20" || p.Output != "b.mp4") {
			t.Errorf("%+v: %v, %+v", s, got, p)
		}
	}
}
