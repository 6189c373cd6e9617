package loader

import (
	"context"
	"errors"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/video"
	"lanjobs/task/runner/files"
)

// CheckResult implements syncer.Checker.
func (l *Library) CheckResult(ctx context.Context, result, source string) syncer.Doubt {
	err := video.CheckResult(ctx, result, source)
	_, isDamaged := errors.AsType[video.DamagedError](err)
	_, isMismatch := errors.AsType[video.MismatchError](err)
	switch {
	case err == nil:
		return syncer.Doubt{}
	case isDamaged:
		return syncer.Doubt{Kind: syncer.Damaged, Why: err.Error()}
	case isMismatch:
		return syncer.Doubt{Kind: syncer.Shorter, Why: err.Error()}
	}
	return syncer.Doubt{Kind: syncer.Unchecked, Why: "cannot be checked: " + files.Reason(err).Error()}
}

// CheckSource implements syncer.Checker.
func (l *Library) CheckSource(source string) syncer.Doubt {
	switch may, err := video.MayBeCutOff(source); {
	case err != nil:
		return syncer.Doubt{Kind: syncer.Unchecked, Why: "cannot be checked, because the original cannot be read: " + files.Reason(err).Error()}
	case may:
		return syncer.Doubt{Kind: syncer.CutSource, Why: "ends with zeros or inside a packet, so it may be cut off"}
	}
	return syncer.Doubt{}
}

// AcceptsCutSources implements syncer.Checker.
func (l *Library) AcceptsCutSources() bool { return l.AllowsIncomplete() }
