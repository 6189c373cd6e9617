package web

import (
	"net/http"
	"strings"
	"testing"
)

const filmParams = `"name": "film", "description": "Encode one film on all machines", "params": [
 {"name": "input", "type": "file", "help": "the film to encode", "required": true},
 {"name": "fonts", "type": "folder"},
 {"name": "output", "type": "result", "default": "<input stem>-small.mkv", "follows": true},
 {"name": "codec", "type": "text", "default": "libx264", "choices": ["libx264", "libx265"]},
 {"name": "crf", "type": "number", "default": "23", "min": "0", "max": "63"},
 {"name": "fast", "type": "boolean", "default": "false"},
 {"name": "title", "type": "text"}]`

const filmValues = `[{"name": "input", "type": "file", "value": "_params/holiday.mkv", "given": true}, {"name": "fonts", "type": "folder", "value": "_params/fonts", "given": true},
 {"name": "output", "type": "result", "value": "holiday-small.mkv"}, {"name": "codec", "type": "text", "value": "libx265", "given": true},
 {"name": "title", "type": "text", "value": "two\nlines", "given": true}]`

func TestNewJobOffersRecipesAndEarlierJobs(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "operator", replace: func(path, reply string) string {
		if path == "/v1/folds" {
			return `{"items": [{"id": "jplain", "name": "sh"}, {"id": "jfilm", "name": "film", "params": ` + filmValues + `}, {"id": "jold", "name": "film", "params": ` + filmValues + `}]}`
		}
		return reply
	}}), "/new")
	if mustContain(t, page, `"/new?recipe=film"`, `"/new?from=jfilm"`, "input=holiday.mkv", "<textarea"); strings.Count(page, "/new?from=") != 1 {
		t.Error("the page offers a job without parameters, or one name twice")
	}
}

func TestTheFormOfAnEarlierJobHasItsValues(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "operator"}), "/new?from=jfilm")
	mustContain(t, page, `name="from" value="jfilm"`, "<b>holiday.mkv</b> again", `<option value="libx265" selected>`, "\ntwo\nlines</textarea>", `value="" placeholder="&lt;input stem&gt;-small.mkv"`)
	if strings.Contains(page, " required") {
		t.Error("the form asks for a file that the cluster has")
	}
}

func TestViewersCannotSubmit(t *testing.T) {
	api := &fakeAPI{role: "viewer"}
	if w := postJob(site(api), "/new", strings.NewReader(formOf("job", "run: echo"))); w.Code != http.StatusForbidden || len(api.asked) > 0 {
		t.Errorf("a viewer got %d, and the dashboard asked %q", w.Code, api.asked)
	}
}
