package api

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"

	"lanjobs/task"
)

// checkSpecSize refuses the JSON of a spec that is too large, without decoding it. Only lists of items may take it beyond
// task.MaxSpecBytes, because other lists need hundreds of times their size once they are decoded.
func checkSpecSize(data []byte) error {
	switch {
	case len(data) > task.MaxListBytes:
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the job is larger than %d MiB with its items, counted as JSON", task.MaxListBytes>>20),
			"Split the list among several jobs, or use shorter items.")
	case len(data) > task.MaxSpecBytes && int64(len(data))-itemBytes(data) > task.MaxSpecBytes:
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the job is larger than %d KiB without its items, or has a list of more than %d items", task.MaxSpecBytes>>10, task.MaxShards), "")
	}
	return nil
}

// itemBytes returns how many bytes of a spec's JSON are items of its stages. It counts only the first task.MaxShards of each list.
func itemBytes(data []byte) (n int64) {
	const stageDepth = 3 // the spec, its list of stages, and a stage
	d := jsontext.NewDecoder(bytes.NewBuffer(data))
	for token, err := d.ReadToken(); err == nil; token, err = d.ReadToken() {
		if token.Kind() != '"' || d.StackDepth() != stageDepth || token.String() != "items" || d.PeekKind() != '[' {
			continue
		}
		start := d.InputOffset()
		_, err = d.ReadToken()
		for left := task.MaxShards; err == nil && left > 0 && d.PeekKind() == '"'; left-- {
			err = d.SkipValue()
		}
		n += d.InputOffset() - start
	}
	return n
}
