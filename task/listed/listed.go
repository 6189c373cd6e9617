// Package listed lets a machine check that the file of a shard is the one that lanjobs run --each has listed on another machine.
//
// The job carries a short fingerprint of each file. They are variables of its stage and not a field of the spec, so that older nodes
// accept the job; those run it without the check. Released nodes read the variables, so their format never changes.
package listed

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"lanjobs/task"
)

const (
	varPrefix = "_LANJOBS_LISTED_" // followed by a number, for the fingerprints of the next perVar shards
	varHome   = varPrefix + "ON"   // the name of the machine that listed the files
	printSize = 4
	perVar    = 8000 // Windows limits a variable to 32,767 characters
	// MaxFiles is how many files a job can have fingerprints for. An older node passes them on to the task, whose environment is limited.
	MaxFiles = 8 * perVar
)

// A file of up to wholeBytes is read whole. Of a larger one only samples are read, so that listing a folder of films takes no time.
const (
	wholeBytes  = 128 << 10
	samples     = 16
	sampleBytes = 4 << 10
)

// Print is a fingerprint of the size and content of a file.
type Print string

// Unknown stands for a file that could not be read where it was listed. Any file matches it.
const Unknown Print = "...."

// Path returns where the file of a shard is, for a task that runs in dir.
func Path(dir, item string) string {
	if filepath.IsAbs(item) {
		return item
	}
	return dir + string(filepath.Separator) + item // filepath.Join would resolve ".." without regard to links
}

// Of returns the fingerprint of a file.
func Of(path string) (Print, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a named pipe must not block
	if err != nil {
		return Unknown, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Unknown, err
	}
	if !info.Mode().IsRegular() {
		return Unknown, errors.New("not a regular file")
	}
	size, sum := info.Size(), sha256.New()
	fmt.Fprintln(sum, size)
	parts, each := int64(samples), int64(sampleBytes)
	if size <= wholeBytes {
		parts, each = 1, size
	}
	for i := range parts {
		if _, err := io.Copy(sum, io.NewSectionReader(f, (size-each)*i/(samples-1), each)); err != nil {
			return Unknown, err
		}
	}
	return Print(base64.RawURLEncoding.EncodeToString(sum.Sum(nil))[:printSize]), nil
}

// Vars returns the variables for a stage with a shard for each fingerprint. home names the machine that listed the files, if it is a member.
func Vars(home string, prints []Print) []task.KV {
	vars := []task.KV{{Name: varHome, Value: home}}
	for chunk := range slices.Chunk(prints, perVar) {
		text := strings.Join(task.Map(chunk, func(p Print) string { return string(p) }), "")
		vars = append(vars, task.KV{Name: varPrefix + strconv.Itoa(len(vars)-1), Value: text})
	}
	return vars
}

// Has reports whether the variables of a stage hold fingerprints.
func Has(env []task.KV) bool { return slices.ContainsFunc(env, isOurs) }

func isOurs(kv task.KV) bool { return strings.HasPrefix(kv.Name, varPrefix) }

// Take returns the fingerprint that the file of a shard must have on a machine, and the variables of the stage without those of this
// package. The fingerprint is "" if there is nothing to check. That is so on the machine that listed the files, even if they have changed.
func Take(env []task.KV, machine string, shard int) (want Print, rest []task.KV) {
	rest = slices.DeleteFunc(slices.Clone(env), isOurs)
	if len(rest) == len(env) || slices.Contains(env, task.KV{Name: varHome, Value: machine}) {
		return "", rest
	}
	name, at := varPrefix+strconv.Itoa(shard/perVar), shard%perVar*printSize
	for _, kv := range env {
		if kv.Name == name && at+printSize <= len(kv.Value) {
			want = Print(kv.Value[at : at+printSize])
		}
	}
	return want, rest
}

// Compares reports whether a stage compares files, in today's form or in that of the releases.
func Compares(st *task.StageSpec) bool { return st.SameFiles != nil || Has(st.Env) }
