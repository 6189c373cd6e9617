package api

import (
	"net/url"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// The two spellings of one Korean name.
const composed, decomposed = "\ubc31", "\u1107\u1162\u11a8"

func TestNameIsStoredAndFoundInOneSpelling(t *testing.T) {
	c := withSchedule(t, "name: "+decomposed+"\nschedule: {every: 1h}\nrun: echo\n")
	if c.state.Schedules.Get(composed) == nil {
		t.Fatal("the schedule is not stored in the composed spelling")
	}
	typed := url.PathEscape(decomposed)
	c.get("/v1/schedules/" + typed).ok(nil)
	c.ask("POST", "/v1/schedules/"+typed+"/trigger", "").ok(nil)
	c.get("/v1/jobs/" + typed).ok(nil)
	var list apitype.List[apitype.Named]
	c.get("/v1/jobs?name=" + typed).ok(&list)
	if len(list.Items) != 1 {
		t.Errorf("the filter finds %+v", list.Items)
	}

	spec := c.state.Schedules.Get(composed).Spec.Spec
	spec.Name = decomposed
	text, err := spec.CanonicalJSON()
	if err != nil {
		t.Fatal(err)
	}
	var reply apitype.SubmitReply
	a := c.ask("POST", "/v1/jobs", string(text), "Content-Type", transport.ContentTypeSpec).ok(&reply)
	if location := a.header.Get("Location"); !reply.Existed || !task.IsASCII(location) {
		t.Errorf("a spec in the other spelling gives %+v at %s", reply, location)
	}
}
