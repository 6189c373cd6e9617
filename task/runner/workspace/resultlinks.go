package workspace

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// Results hold no symbolic links, only copies of their targets. This file keeps a link in a result folder from being lost in silence.

// checkLinks returns an error for a link that a pattern of the results cannot copy. found and searchErr are what findResults has returned.
func (w *Workspace) checkLinks(pattern string, found glob.Matches, searchErr error) error {
	if failed, is := errors.AsType[*fs.PathError](searchErr); is && !errors.Is(searchErr, errNotOwn) && w.isLink(failed.Path) {
		return unfitLink(failed.Path, "an absolute link, or one that leads out of the task's folder")
	}
	isRequired := !slices.Contains(w.Optional, pattern) || w.isOneOfList(pattern)
	if !isRequired {
		return nil
	}
	links := linksInFolder(pattern, found)
	for _, o := range found.LeftOut {
		_, isLink := slices.BinarySearch(links, o.Name)
		switch {
		case isLink && o.Why == task.OmitBrokenLink:
			return unfitLink(o.Name, "a broken link")
		case isLink && o.Why == task.OmitLoop:
			return unfitLink(o.Name, "a link to a folder that contains it")
		}
	}
	return nil
}

func unfitLink(name, what string) error {
	return fmt.Errorf("results: %s is %s, which results cannot hold. Pack the folder with tar, or delete the link", task.ShowFile(name), what)
}

func (w *Workspace) isLink(name string) bool {
	_, err := os.Readlink(filepath.Join(w.Dir, name))
	return err == nil
}

// linksInFolder returns the sorted links among the matches of a pattern, if that takes all files of a folder.
func linksInFolder(pattern string, found glob.Matches) []string {
	takesAll := !glob.HasWildcard(pattern) || strings.HasSuffix(strings.TrimSuffix(pattern, "/*"), "**")
	if !takesAll {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(found.Links)))
}

// copiedLinks returns an omission for each link that is not left out for another reason.
func copiedLinks(links []string, leftOut []task.Omission) (copied []task.Omission) {
	isLeftOut := map[string]bool{}
	for _, o := range leftOut {
		isLeftOut[o.Name] = true
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(links))) {
		if !isLeftOut[name] {
			copied = append(copied, task.Omission{Name: name, Why: task.OmitLink})
		}
	}
	return copied
}
