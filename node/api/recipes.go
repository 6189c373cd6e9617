package api

import (
	"context"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/form"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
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
func (h *fileHandlers) promise(ctx context.Context, files []task.File) error {
	if len(files) == 0 {
		return nil
	}
	names, _ := h.locate(ctx, transport.HaveRequest{Sums: task.Sums(files), Promise: true})
	if gone := slices.DeleteFunc(files, func(f task.File) bool { return len(names[f.Sum]) > 0 }); len(gone) > 0 {
		shown := task.Map(gone, func(f task.File) task.File { return task.File{Name: task.WithoutParamsDir(f.Name)} })
		return task.NewProblem(task.ErrConflict, "no machine that answers still has "+task.ShowFiles(shown)+" of the earlier job; nothing was submitted.", "Send the files again.")
	}
	return nil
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
