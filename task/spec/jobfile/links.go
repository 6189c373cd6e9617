package jobfile

import (
	"maps"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// packageFiles collects what the patterns of a job have found in node_modules.
type packageFiles struct {
	incidental map[string]bool // false if some pattern sends the file in its own right
	targets    map[string]string
	unfollowed map[string]bool
}

func newPackageFiles() *packageFiles {
	return &packageFiles{incidental: map[string]bool{}, targets: map[string]string{}, unfollowed: map[string]bool{}}
}

// add notes the matches of one pattern. p may be nil.
func (p *packageFiles) add(files []string, found glob.Packages) {
	if p == nil {
		return
	}
	slices.Sort(found.Incidental)
	for _, name := range files {
		if !strings.Contains(name, glob.PackagesDir+"/") {
			continue
		}
		_, isIncidental := slices.BinarySearch(found.Incidental, name)
		wasIncidental, known := p.incidental[name]
		p.incidental[name] = isIncidental && (wasIncidental || !known)
	}
	for _, link := range found.Followed {
		p.targets[link.Name] = link.Target
	}
	for _, link := range found.Unfollowed {
		p.targets[link.Name] = link.Target
		p.unfollowed[link.Name] = true
	}
}

// addTo gives a spec that has its files the links between them, and Incidental.
func (p *packageFiles) addTo(spec *task.Spec) {
	for name, is := range p.incidental {
		if !is {
			continue
		}
		if spec.Incidental == nil {
			spec.Incidental = map[string]bool{}
		}
		spec.Incidental[name] = true
	}
	p.addLinks(spec)
}

func (p *packageFiles) addLinks(spec *task.Spec) {
	for i := range spec.Stages {
		if st := &spec.Stages[i]; st.Workdir == "" && len(p.targets) > 0 {
			sent := task.Map(slices.Concat(spec.Files, st.Files, st.OwnFiles.Files), func(f task.File) string { return f.Name })
			slices.Sort(sent)
			st.Links = p.linksAmong(sent)
		}
	}
}

// linksAmong returns the links that can replace their copies among some sorted files, because the target has all that the copy has.
func (p *packageFiles) linksAmong(sent []string) (links []task.Link) {
	made := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(p.targets)) {
		target, copies := p.targets[name], atOrBelow(sent, name)
		isOnlyInCopy := func(file string) bool {
			inTarget := target + file[len(name):]
			_, found := slices.BinarySearch(sent, inTarget)
			return !found && !hasAbove(p.unfollowed, inTarget)
		}
		isSent := len(copies) > 0 || p.unfollowed[name] && len(atOrBelow(sent, target)) > 0
		if isSent && !hasAbove(made, name) && !slices.ContainsFunc(copies, isOnlyInCopy) {
			links = append(links, task.Link{Name: name, Target: target})
			made[name] = true
		}
	}
	return links
}

// atOrBelow returns the file called name, or the files in the folder of that name. files must be sorted.
func atOrBelow(files []string, name string) []string {
	if i, found := slices.BinarySearch(files, name); found {
		return files[i : i+1]
	}
	first, _ := slices.BinarySearch(files, name+"/")
	end, _ := slices.BinarySearch(files, name+string('/'+1))
	return files[first:end]
}

// hasAbove reports whether a set has one of the folders on the way to a path.
func hasAbove(set map[string]bool, name string) bool {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if set[dir] {
			return true
		}
	}
	return false
}
