package task

import "slices"

// SetupDirVar is the variable with the folder that the setup script of a stage fills.
const SetupDirVar = "LANJOBS_SETUP_DIR"

// SettingUp begins the progress text of an attempt that runs the setup script of its stage, or waits for it.
const SettingUp = "running setup on "

// SetupLimit returns how long the setup script of a stage may run; 0 means no limit. The stage's own limits are meant for one shard, so
// they say only that nothing may hang for ever.
func (s *StageSpec) SetupLimit() Millis {
	if s.Timeout == 0 && s.StallTimeout == 0 {
		return 0
	}
	return max(s.Timeout, Hour)
}

// SetsUp reports whether a machine must prepare for the stage, and may fail at that: it runs a setup script, or pulls an image.
func (s *StageSpec) SetsUp() bool { return s.Setup != "" || s.Image != "" }

// HasSetup reports whether any stage SetsUp.
func (s *Spec) HasSetup() bool {
	return slices.ContainsFunc(s.Stages, func(st StageSpec) bool { return st.SetsUp() })
}

// FilesOfSetup returns those of the files that are sent to the stage which its setup script gets.
func (s *StageSpec) FilesOfSetup(sent []File) []File {
	if s.SetupFiles == nil {
		return sent
	}
	return slices.DeleteFunc(slices.Clone(sent), func(f File) bool {
		_, named := slices.BinarySearch(s.SetupFiles, f.Name)
		return !named
	})
}
