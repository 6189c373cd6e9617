package syncer

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/files"
)

// This file has the order in which a plan is made. The items that are as the manifest says are only counted. Each other item gets a step
// (planitem.go). Later checks look at all steps, and may change their actions: items may collide (collisions.go), a result may be in doubt
// (doubt.go), its folder may be read-only, or a source may still be being written (readiness.go).

// planner makes one plan.
type planner struct {
	plan *Plan
	inv  *Invocation // points into plan

	cfg      *Config
	store    *store
	manifest *manifest // that of store
	paths    *pathResolver
	scanner  *scanner
	owners   *owners
	written  *WrittenFiles
	writing  func() map[string]bool // openForWriting

	filter   *staleFilter
	mover    *mover
	reviewer *reviewer
}

func newPlanner(f *Folder, inv Invocation) *planner {
	pl := &planner{
		plan:     &Plan{inv: inv},
		cfg:      &f.Config,
		store:    f.store,
		manifest: f.store.manifest,
		paths:    f.paths,
		scanner:  f.scanner,
		owners:   f.owners,
		written:  f.Written,
		writing:  f.writing,
	}
	pl.inv = &pl.plan.inv
	pl.filter = &staleFilter{inv: pl.inv, store: f.store, paths: f.paths, scanner: f.scanner, owners: f.owners}
	pl.mover = &mover{inv: pl.inv, store: f.store, manifest: pl.manifest, paths: f.paths, scanner: f.scanner, owners: f.owners, filter: pl.filter}
	pl.reviewer = newReviewer(f, pl.plan)
	return pl
}

// build fills the plan: it filters out the up-to-date items, plans each other item, and then runs the checks that may change the actions.
func (pl *planner) build(ctx context.Context) error {
	stopCaching := pl.scanner.beginScan()
	defer stopCaching()
	pl.owners.reset(pl.inv)
	pl.inv.watch = newWatch(pl.inv.Watched)

	pending := pl.findPending(ctx)
	pl.plan.Current = len(pl.inv.Items) - len(pending)
	for _, item := range pending {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		pl.plan.Steps = append(pl.plan.Steps, pl.planItem(ctx, item, false))
	}

	pl.resolveCollisions()
	if err := pl.review(ctx); err != nil {
		return err
	}
	pl.scanner.clearSourceCache() // a source may have been read while it was still being written
	pl.refuseUndeliverable()
	pl.refuseUnreadable()
	if err := pl.checkDamagedManifest(); err != nil {
		return err
	}
	pl.deferUnsettled(ctx)
	return nil
}

// findPending returns the items that need a step. It first updates the manifest for results that other commands have delivered, for edits that
// were undone and for files that have moved, because those items may be up to date after all.
func (pl *planner) findPending(ctx context.Context) []Item {
	pending := pl.filter.staleItems(ctx, pl.inv.Items)
	needsRowIndex := len(pending) > 0 || len(pl.filter.suspects) > 0
	if pl.cfg.HasRows && needsRowIndex {
		pl.scanner.indexRows(pl.inv)
	}
	pl.recordExternalDeliveries(ctx, pending)
	pending, pl.plan.abandoned = pl.restoreUndoEntries(ctx, pending)
	return pl.mover.followMoves(ctx, pending)
}

// review checks for damage the results that the plan would keep or adopt, those of the filter's suspects, and those whose sources are gone. A suspect
// counts as up to date so far, and gets a step only if it is in doubt.
func (pl *planner) review(ctx context.Context) error {
	suspects := task.Map(pl.filter.suspects, func(item Item) *Step {
		recorded := pl.manifest.get(pl.paths.rel(item.Path))
		return &Step{Item: item, Action: Question, source: recorded.snapshot}
	})
	toCheck := slices.Concat(suspects, pl.plan.StepsWith(Keep, Adopt))
	if err := pl.reviewer.checkAll(ctx, toCheck); err != nil {
		return err
	}
	inDoubt := slices.DeleteFunc(suspects, func(s *Step) bool { return !s.isInDoubt() })
	pl.plan.Current -= len(inDoubt)
	pl.plan.Steps = append(pl.plan.Steps, inDoubt...)
	orphans, err := pl.reviewer.checkOrphans(ctx)
	if err != nil {
		return err
	}
	if err := pl.acceptDoubts(ctx, orphans); err != nil {
		return err
	}
	pl.plan.orphans = doubtsOfOrphans(orphans)
	pl.redoDoubtful(ctx)
	return nil
}

// redoDoubtful plans the items with doubtful results anew, if the user has asked to make such results again.
func (pl *planner) redoDoubtful(ctx context.Context) {
	for i, s := range pl.plan.Steps {
		if s.verdict.IsRedoneByForce() && pl.cfg.redoesDoubtful() {
			pl.owners.load()
			pl.plan.Steps[i] = pl.planItem(ctx, s.Item, true)
		}
	}
}

// refuseUndeliverable refuses each step that would start although one of its result folders is read-only. A dry run skips this check, which writes a
// file.
func (pl *planner) refuseUndeliverable() {
	if pl.cfg.DryRun {
		return
	}
	errByDir := map[string]error{}
	for _, s := range pl.plan.StepsWith(Start) {
		for _, r := range s.results {
			dir := filepath.Dir(pl.paths.abs(r.path))
			err, wasTried := errByDir[dir]
			if !wasTried {
				err = TryWriting(dir)
				errByDir[dir] = err
			}
			if isReadOnly(err) {
				s.Action = Refuse
				s.Why = fmt.Sprintf("its result cannot be written into %s: %v. Make that folder writable", task.ShowFile(dir), files.Reason(err))
			}
		}
	}
}

// refuseUnreadable adds a Refuse step for each item of Invocation.Unreadable.
func (pl *planner) refuseUnreadable() {
	for _, item := range pl.inv.Unreadable {
		pl.plan.Steps = append(pl.plan.Steps, &Step{
			Item:   item,
			Action: Refuse,
			Why:    "it cannot be read. Give this user access, or leave it out",
			source: snapshot{path: pl.paths.rel(item.Path)},
		})
	}
}

// checkDamagedManifest returns an error if the manifest is damaged and the plan would change a file in place. A lost entry may have said that
// this file is done.
func (pl *planner) checkDamagedManifest() error {
	if pl.manifest.damaged > 0 && slices.ContainsFunc(pl.plan.StepsWith(Start), (*Step).inPlace) {
		return task.NewProblem(task.ErrConflict, "the record is damaged, so files may be changed in place a second time. Nothing was started.",
			"Restore it from a backup. To rely on the receipts of this machine instead, delete "+task.ShowFile(pl.manifest.path))
	}
	return nil
}
