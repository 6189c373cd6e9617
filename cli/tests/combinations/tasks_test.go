//go:build e2e && linux

package combinations

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"lanjobs/task"
)

// order tells the attempts at an item what to do. See testdata/task.sh.
type order string

const (
	block   order = ""
	succeed order = "succeed"
	fail    order = "fail"
	hitBug  order = "bug" // fail, unless the user has fixed the script
)

// failOnce fails one attempt, and lets the later ones succeed.
func failOnce(a attempt) order { return order("fail " + strconv.FormatUint(a.fence, 10)) }

// attempt is one start of an item, as its task has reported it to the test. The laws are judged by these reports, not by what lanjobs says.
type attempt struct {
	item, node string
	job        task.JobID
	shard      int
	fence      uint64
	result     []string // the values in its result; nil unless it has succeeded
}

var valuePattern = regexp.MustCompile(`item\d\d@\d+`)

// valuesOf returns the values that belong to an item.
func valuesOf(item string, values []string) []string {
	return filter(values, func(value string) bool { return strings.HasPrefix(value, item+"@") })
}

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// attempts returns all attempts, oldest first.
func (p *play) attempts() (all []attempt) {
	for _, entry := range p.Ledger.Lines() {
		words := strings.Fields(entry.Note)
		if entry.Event == "start" {
			all = append(all, attempt{item: words[0], job: task.JobID(words[1]), node: entry.Node, shard: entry.Shard, fence: entry.Fence})
			continue
		}
		for i, a := range all {
			if a.fence == entry.Fence && a.result == nil {
				all[i].result = valuesOf(a.item, words)
			}
		}
	}
	return all
}

func (p *play) attemptsAt(item string) []attempt {
	return filter(p.attempts(), func(a attempt) bool { return a.item == item })
}

// blocked returns the attempts that are alive and wait for an order, sorted by item.
func (p *play) blocked() []attempt {
	blocked := filter(p.attempts(), func(a attempt) bool { return p.orders[a.item] == block && p.signal(a, "") })
	slices.SortFunc(blocked, func(a, b attempt) int { return strings.Compare(a.item, b.item) })
	return blocked
}

// order gives an order to the running and the later attempts at some items.
func (p *play) order(what order, items ...string) {
	for _, item := range items {
		p.orders[item] = what
		p.Write(filepath.Join(p.ordersDir(), item), string(what)+"\n")
		for _, a := range p.attemptsAt(item) {
			p.signal(a, "\n")
		}
	}
}

// signal writes to the FIFO of an attempt, and reports whether the attempt is alive to read it.
func (p *play) signal(a attempt, text string) bool {
	name := a.item + "@" + strconv.FormatUint(a.fence, 10)
	fifo, err := os.OpenFile(filepath.Join(p.ordersDir(), name), os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer fifo.Close()
	_, err = fifo.WriteString(text)
	return err == nil
}

func (p *play) ordersDir() string { return filepath.Join(p.Dir, "orders") }

// batchOf returns the items that the job has first put into one task with an item.
func (p *play) batchOf(item string) []string {
	size := max(p.kind.batchSize, 1)
	first := slices.Index(p.items, item) / size * size
	return p.items[first : first+size]
}
