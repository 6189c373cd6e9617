package task

// KeepsFiles reports whether the cluster keeps files that the stage's tasks write: results or reports.
func (s *StageSpec) KeepsFiles() bool { return len(s.Results)+len(s.Reports) > 0 }

// Sources returns the names of the input files that no report replaces: NamedFiles, the items, and each file that a placeholder names alone.
// A folder of an item is no source, because the item's last report may lie in it.
func (s *StageSpec) Sources() []string {
	names := append(Map(s.ItemFiles, func(f File) string { return f.Name }), s.NamedFiles...)
	for _, p := range s.OwnFiles.Patterns {
		for _, match := range p.Matches {
			if len(match) == 1 {
				names = append(names, s.OwnFiles.Files[match[0]].Name)
			}
		}
	}
	return names
}

// HasReports reports whether any stage has reports.
func (s *Spec) HasReports() bool { return Reporting.Used(s) }
