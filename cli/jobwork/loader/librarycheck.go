package loader

import (
	"context"
	"errors"

	"lanjobs/cli/folder"
	"lanjobs/cli/video"
	"lanjobs/task/runner/files"
)

// CheckResult implements folder.Checker.
func (l *Library) CheckResult(ctx context.Context, result, source string) folder.Doubt {
	err := video.CheckResult(ctx, result, source)
	_, isDamaged := errors.AsType[video.DamagedError](err)
	_, isMismatch := errors.AsType[video.MismatchError](err)
	switch {
	case err == nil:
		return folder.Doubt{}
	case isDamaged:
		return folder.Doubt{Kind: folder.Damaged, Why: err.Error()}
	case isMismatch:
		return folder.Doubt{Kind: folder.Shorter, Why: err.Error()}
	}
	return folder.Doubt{Kind: folder.Unchecked, Why: "cannot be checked: " + files.Reason(err).Error()}
}

// CheckSource implements folder.Checker.
func (l *Library) CheckSource(source string) folder.Doubt {
	switch may, err := video.MayBeCutOff(source); {
	case err != nil:
		return folder.Doubt{Kind: folder.Unchecked, Why: "cannot be checked, because the original cannot be read: " + files.Reason(err).Error()}
	case may:
		return folder.Doubt{Kind: folder.CutSource, Why: "ends with zeros or inside a packet, so it may be cut off"}
	}
	return folder.Doubt{}
}

// AcceptsCutSources implements folder.Checker.
func (l *Library) AcceptsCutSources() bool { return l.AllowsIncomplete() }
