package api

import (
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestOnlyItemsMakeASpecLong(t *testing.T) {
	tier.Slow(t)
	list := func(element string, n int) string { return "[" + strings.Repeat(element+",", n-1) + element + "]" }
	for name, c := range map[string]struct {
		json string
		fits bool
	}{
		"a million items":  {`{"stages":[{"name":"a"},{"items":` + list(`"1234567"`, task.MaxShards) + `}]}`, true},
		"too many items":   {`{"stages":[{"items":` + list(`"12"`, 2*task.MaxShards) + `}]}`, false},
		"too long items":   {`{"stages":[{"items":` + list(`"`+strings.Repeat("x", 1<<20)+`"`, 32) + `}]}`, false},
		"many stages":      {`{"stages":` + list(`{}`, 2*task.MaxShards) + `}`, false},
		"a long command":   {`{"stages":[{"name":"items","command":` + list(`"1234567"`, task.MaxShards) + `}]}`, false},
		"objects as items": {`{"stages":[{"items":` + list(`{"a":"12"}`, task.MaxShards) + `}]}`, false},
	} {
		if err := checkSpecSize([]byte(c.json)); (err == nil) != c.fits || err != nil && !errors.Is(err, task.ErrTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
