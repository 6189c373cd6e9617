package api

import (
	"context"
	"maps"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/form"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

// listRecipes answers GET /v1/recipes with the recipes of this member's program.
func listRecipes(context.Context, *request) (*apitype.List[apitype.RecipeView], error) {
	return &apitype.List[apitype.RecipeView]{Kind: "RecipeList", Items: recipe.Views()}, nil
}

// getRecipe answers GET /v1/recipes/{ref}.
func getRecipe(_ context.Context, q *request) (*apitype.RecipeView, error) {
	text, found := recipe.Text(q.ref)
	if !found {
		return nil, recipe.NotFound(q.ref)
	}
	return new(recipe.Describe(text)), nil
}

// params answers GET /v1/jobs/{ref}/params.
func (h *jobHandlers) params(_ context.Context, q *request) (*apitype.RecipeView, error) {
	var spec *task.Spec
	if err := h.inspect(q, func(_ *view.View, j *fsm.Job) error { spec = &j.Spec.Spec; return nil }); err != nil {
		return nil, err
	}
	v := recipe.Describe([]byte(origin.Of(spec).File()))
	v.Name = spec.Name
	v.Description = spec.Description
	v.Values = spec.Params
	return &v, nil
}

// follow gives a form the earlier job that it names, if it names one.
func (h *wholeJobHandlers) follow(ctx context.Context, q *request, posted *form.Form) error {
	if posted.From == "" {
		return nil
	}
	ask := *q
	ask.ref, ask.body = posted.From, nil
	earlier := &task.Spec{}
	if err := h.get(ctx, &ask, apitype.GetJobSpec.At(ask.ref), h.jobs.spec, earlier); err != nil {
		return err
	}
	posted.Follow(earlier)
	return nil
}

// promise keeps the files that a job takes over from an earlier one from being cleaned up. It returns an error if some are gone already.
func (h *fileHandlers) promise(ctx context.Context, params []task.Param, files []task.File) error {
	if len(files) == 0 {
		return nil
	}
	names, _ := h.locate(ctx, transport.HaveRequest{Sums: task.Sums(files), Promise: true})
	if gone := slices.DeleteFunc(files, func(f task.File) bool { return len(names[f.Sum]) > 0 }); len(gone) > 0 {
		return goneError(params, gone)
	}
	return nil
}

// goneError names the files that an earlier job no longer has. It has a diagnostic for each field of a form that must send some again.
func goneError(params []task.Param, gone []task.File) error {
	say := func(files []task.File) string {
		shown := task.Map(files, func(f task.File) string { return task.ShowFile(task.WithoutParamsDir(f.Name)) })
		return "no machine that answers still has " + wording.FirstFew(shown, 10, ", ") + " of the earlier job"
	}
	slices.SortFunc(gone, task.ByName)
	gone = slices.CompactFunc(gone, func(a, b task.File) bool { return a.Name == b.Name }) // several stages may have one file
	byPath := map[string][]task.File{}
	for _, f := range gone {
		path := "files"
		if i := slices.IndexFunc(params, func(p task.Param) bool { return p.Has(f.Name) }); i >= 0 {
			path = task.ParamField + params[i].Name
		}
		byPath[path] = append(byPath[path], f)
	}
	p := task.NewProblem(task.ErrConflict, say(gone)+"; nothing was submitted.", "Send the files again.")
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		p.Diagnostics = append(p.Diagnostics, task.Diagnostic{Path: path, Message: say(byPath[path]), Suggestion: "send the files again"})
	}
	return p
}

// withValues returns the job of a schedule with other values for its parameters.
func withValues(stored *task.Spec, values map[string]apitype.ParamValue) (*task.Spec, error) {
	posted, err := form.Of(apitype.SubmitBody{From: stored.Name, Params: values})
	if err != nil {
		return nil, err
	}
	for _, p := range stored.Params {
		if values[p.Name] != "" && p.Type.Sent() {
			return nil, view.Invalid("a run of a schedule cannot get another "+string(p.Type)+" for "+p.Name+".",
				"Run its job file instead: "+paste.Command("lanjobs run FILE %s", p.Name+"="+p.Type.Placeholder()))
		}
	}
	posted.Follow(stored)
	job, diags := posted.Load()
	if job.Spec == nil {
		return nil, jobFileError(diags)
	}
	job.Spec.Home = stored.Home
	return job.Spec, nil
}
