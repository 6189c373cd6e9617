package task

import (
	"slices"
	"strconv"
)

// This file has what tells whether a machine sees the same files as the submitting one, on a share or in a copy of its own.

// SameFiles holds what placement.same_files has found on the submitting machine. Package listed makes and checks the fingerprints.
type SameFiles struct {
	Home    string     `json:"home,omitempty"`    // the name of that machine, which compares nothing
	Sharing []string   `json:"sharing,omitempty"` // the machines that share the very workdir with it
	Paths   []SamePath `json:"paths"`
	// Preferred and Trees come from placement.prefer_same_files. They only choose between machines. Trees has the folders of DIR/**.
	Preferred []SamePath `json:"preferred,omitempty"`
	Trees     []SamePath `json:"trees,omitempty"`
}

// SamePath is a path of placement.same_files that names something.
type SamePath struct {
	Path string `json:"path"`
	// Prints has one fingerprint if Path uses no variable of the item. Otherwise it has one for each item, or for each of At.
	Prints string `json:"prints"`
	// At is set if only a few items name a file. It has their places in the list, in ascending order.
	At []int `json:"at,omitempty"`
}

// UsesItem reports whether the path names another file for each item.
func (p SamePath) UsesItem() bool { return slices.ContainsFunc(VarsIn(p.Path), IsItemVar) }

// PrefersFiles reports whether placement.prefer_same_files has found anything.
func (s *StageSpec) PrefersFiles() bool {
	return s.SameFiles != nil && len(s.SameFiles.Preferred)+len(s.SameFiles.Trees) > 0
}

// PrefersByItem reports whether the preferred files differ from shard to shard.
func (s *StageSpec) PrefersByItem() bool {
	return s.SameFiles != nil && slices.ContainsFunc(s.SameFiles.Preferred, SamePath.UsesItem)
}

// withoutTrees returns the stage without the fingerprints that change as soon as a task writes into its folder.
func (s StageSpec) withoutTrees() StageSpec {
	if s.PrefersFiles() {
		s.SameFiles = new(*s.SameFiles)
		s.SameFiles.Trees = nil
	}
	return s
}

// Distance says how much the files of a machine differ from those of placement.prefer_same_files. It is 0 if they are the same.
type Distance int

// NeedPreferred is what a machine lacks whose files differ more than its assignment allows. The name of the Need is the Distance.
const NeedPreferred NeedKind = "preferred_files"

// Need returns what a machine with this distance lacks.
func (d Distance) Need() Need { return Need{NeedPreferred, strconv.Itoa(int(d))} }

// Distance returns the distance in a Need of the kind NeedPreferred, and 0 for the zero Need.
func (n Need) Distance() Distance {
	d, _ := strconv.Atoi(n.Name)
	return Distance(d)
}

// SurveyQuery names files and trees whose fingerprints a machine is to tell. Their paths are absolute, or relative to a working directory.
type SurveyQuery struct {
	Files []string `json:"files,omitempty"`
	Trees []string `json:"trees,omitempty"`
}

// Survey answers a SurveyQuery with the names and fingerprints of files.
type Survey struct {
	Files   []KV `json:"files,omitempty"`
	InTrees []KV `json:"in_trees,omitempty"`
}
