package gpus

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// Choice says which cards the owner of a machine offers to jobs: Auto, None, or indexes such as "0,1". The empty Choice means Auto.
type Choice string

// The words of a Choice.
const (
	Auto Choice = "auto"
	None Choice = "none"
)

// Validate returns an error if c is not a Choice.
func (c Choice) Validate() error {
	_, err := c.indexes()
	return err
}

// indexes returns the cards that c lists. It is nil for a word.
func (c Choice) indexes() (out []int, err error) {
	if c == "" || c == Auto || c == None {
		return nil, nil
	}
	for word := range strings.SplitSeq(string(c), ",") {
		n, err := strconv.ParseUint(strings.TrimSpace(word), 10, 16)
		if err != nil || slices.Contains(out, int(n)) {
			return nil, fmt.Errorf("--gpus %q: write auto, none, or the numbers of the cards, each once: 1 or 0,1", string(c))
		}
		out = append(out, int(n))
	}
	return out, nil
}

// of returns the chosen cards among those that were found, and the chosen indexes that were not found.
func (c Choice) of(found []task.GPU) (chosen []task.GPU, missing []int) {
	if c == "" || c == Auto {
		return found, nil
	}
	missing, _ = c.indexes() // an invalid Choice offers nothing
	for _, card := range found {
		if i := slices.Index(missing, card.Index); i >= 0 {
			chosen, missing = append(chosen, card), slices.Delete(missing, i, i+1)
		}
	}
	return chosen, missing
}
