package follow

import (
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestDataThatWasDroppedNamesTheSafeWay(t *testing.T) {
	logs := &Logs{Data: true}
	if cure := logs.cure(t.Context(), &apitype.OutputRecord{Cause: apitype.CauseDropped}); !strings.Contains(cure, "--results") {
		t.Errorf("the cure is %q", cure)
	}
}
