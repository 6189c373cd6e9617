package guess

import (
	"strings"
	"testing"

	"lanjobs/task/runner/files"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/taskclient"
)

func TestInventedVariableIsNotedWithTheRealOnes(t *testing.T) {
	set := namesOf(preflight.TaskVars(&taskclient.TaskInfo{}, files.Paths{}, "", ""))
	expectNotes(t, map[string]string{
		"echo $LANJOBS_FILE\tshards: {items: [a]}":          "$LANJOBS_ITEM_STEM",
		"echo $LANJOBS_FROM\tshards: {range: 1-4, size: 2}": "$LANJOBS_RANGE_START",
		"echo $LANJOBS_ITEM_PATH $LANJOBS_PARAM_A":          "$LANJOBS_ITEM_PATH and $LANJOBS_PARAM_A",

		"echo $" + strings.Join(set, " $"):                                     "",
		"echo $LANJOBS_ITEM $LANJOBS_PARAM_A\tparams: {a: {default: b}}":       "",
		"LANJOBS_A=1; echo $LANJOBS_A ${LANJOBS_B:=1} $LANJOBS_B '$LANJOBS_C'": "",
		`if [ -n "$LANJOBS_DEBUG" ]; then echo $LANJOBS_DEBUG; fi`:             "",
		". /elsewhere/settings; echo $LANJOBS_MINE":                            "",
		`eval "$(a)"; echo $LANJOBS_MINE`:                                      "",
	})
}
