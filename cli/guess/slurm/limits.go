package slurm

import (
	"fmt"
	"strconv"
	"strings"

	"lanjobs/task/text/lazy"
)

// limit is an option of sbatch as a key of a job file.
type limit struct {
	key     string
	value   string // "" if the option asks for nothing
	leftOut string // what the key does not express
}

// limitOf translates an option other than --array.
func limitOf(o option) limit {
	switch o.name {
	case "time":
		if minutes, isValid := parseMinutes(o.value); isValid {
			return limit{key: "timeout", value: showMinutes(minutes)}
		}
	case "mem":
		if mebibytes := parseMebibytes(o.value); mebibytes > 0 { // 0 means all memory of a machine
			return limit{key: "resources.memory", value: showMebibytes(mebibytes)}
		}
	case "cpus-per-task":
		if cpus, _ := parseCount(o.value); cpus > 0 {
			return limit{key: cpuKey, value: strconv.Itoa(cpus)}
		}
	case "gres":
		return gpuLimit(o.value)
	}
	return limit{leftOut: o.String()}
}

const (
	cpuKey = "resources.cpu"
	gpuKey = "resources.gpu"
)

var (
	count       = lazy.Regexp(`^\d{1,7}$`)
	withDays    = lazy.Regexp(`^(\d{1,4})-(\d{1,5})(?::(\d{1,7}))?(?::(\d{1,7}))?$`)
	withoutDays = lazy.Regexp(`^(?:(\d{1,5}):)??(\d{1,7})(?::(\d{1,7}))?$`)
	size        = lazy.Regexp(`^(\d{1,12})(?:([KMGT])(?:I?B)?)?$`)
	gpus        = lazy.Regexp(`^(?:gres[/:])?gpu(?::([^:]+))??(?::(\d{1,4}))?$`)
)

// number returns the value of digits that a pattern has matched, or 0 for "".
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

func parseCount(text string) (_ int, isValid bool) {
	if !count().MatchString(text) {
		return 0, false
	}
	return number(text), true
}

// parseMinutes reads the value of --time, and rounds it up as Slurm does. 0 means no limit.
func parseMinutes(value string) (_ int, isValid bool) {
	if value == "-1" || strings.EqualFold(value, "infinite") || strings.EqualFold(value, "unlimited") {
		return 0, true
	}
	total := func(days, hours, minutes, seconds string) int {
		return (number(days)*24+number(hours))*60 + number(minutes) + (number(seconds)+59)/60
	}
	if match := withDays().FindStringSubmatch(value); match != nil {
		return total(match[1], match[2], match[3], match[4]), true
	}
	if match := withoutDays().FindStringSubmatch(value); match != nil {
		return total("", match[1], match[2], match[3]), true
	}
	return 0, false
}

func showMinutes(minutes int) (text string) {
	if minutes >= 60 {
		text = fmt.Sprintf("%dh", minutes/60)
	}
	if minutes%60 > 0 {
		text += fmt.Sprintf("%dm", minutes%60)
	}
	return text
}

// parseMebibytes reads the value of --mem. It returns 0 for one that is not valid.
func parseMebibytes(value string) int64 {
	match := size().FindStringSubmatch(strings.ToUpper(value))
	if match == nil {
		return 0
	}
	n, _ := strconv.ParseInt(match[1], 10, 64) // the pattern allows only digits
	switch match[2] {
	case "K":
		return (n + 1023) / 1024
	case "G":
		return n << 10
	case "T":
		return n << 20
	}
	return n
}

func showMebibytes(n int64) string {
	if n%1024 == 0 {
		return fmt.Sprintf("%dGi", n/1024)
	}
	return fmt.Sprintf("%dMi", n)
}

// gpuLimit translates the value of --gres, such as gpu:a100:2,scratch:10G.
func gpuLimit(value string) limit {
	var total int
	var leftOut []string
	for entry := range strings.SplitSeq(value, ",") {
		match := gpus().FindStringSubmatch(entry)
		if match == nil {
			if !strings.EqualFold(entry, "none") {
				leftOut = append(leftOut, "--gres="+entry)
			}
			continue
		}
		if match[1] != "" {
			leftOut = append(leftOut, "the GPU type "+match[1])
		}
		if match[2] == "" {
			total++
		}
		total += number(match[2])
	}
	l := limit{key: gpuKey, leftOut: strings.Join(leftOut, ", ")}
	if total > 0 {
		l.value = strconv.Itoa(total)
	}
	return l
}
