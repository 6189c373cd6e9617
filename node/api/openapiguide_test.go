package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// published is openapi.json, as another program reads it.
type published struct {
	t          *testing.T
	routes     *http.ServeMux
	operations map[string]publishedOperation // by the pattern in routes
	compiler   *jsonschema.Compiler
}

type publishedOperation struct {
	pointer    string // its place in the document
	Parameters []publishedParameter
	Responses  map[string]struct{ Content object }
}

type publishedParameter struct{ Name, In string }

const publishedURL = "mem:///openapi.json"

func pointerTo(key string) string { return "/" + strings.ReplaceAll(key, "/", "~1") }

func readPublished(t *testing.T) *published {
	var doc struct {
		Paths map[string]map[string]publishedOperation
	}
	if err := json.Unmarshal(openAPI, &doc); err != nil {
		t.Fatal(err)
	}
	p := &published{t, http.NewServeMux(), map[string]publishedOperation{}, jsonschema.NewCompiler()}
	for path, methods := range doc.Paths {
		for method, op := range methods {
			pattern := strings.ToUpper(method) + " " + path
			op.pointer = "#/paths" + pointerTo(path) + pointerTo(method)
			p.operations[pattern] = op
			p.routes.HandleFunc(pattern, http.NotFound)
		}
	}
	whole, _ := jsonschema.UnmarshalJSON(bytes.NewReader(openAPI))
	if err := p.compiler.AddResource(publishedURL, whole); err != nil {
		t.Fatal(err)
	}
	return p
}

// mustHave returns the operation of a request, and checks that it has the query's parameters.
func (p *published) mustHave(method, target string) publishedOperation {
	r := httptest.NewRequest(method, "/v1/"+target, nil)
	_, pattern := p.routes.Handler(r)
	op, found := p.operations[pattern]
	if !found {
		p.t.Errorf("%s %s is not described", method, target)
	}
	for name := range r.URL.Query() {
		if !op.takes(name, "query") {
			p.t.Errorf("%s %s: the parameter %s is not described", method, target, name)
		}
	}
	return op
}

func (op publishedOperation) takes(name, in string) bool {
	return slices.Contains(op.Parameters, publishedParameter{name, in})
}

func (p *published) mustAccept(op publishedOperation, contentType string, body any) {
	schema, err := p.compiler.Compile(publishedURL + op.pointer + "/requestBody/content" + pointerTo(contentType) + "/schema")
	if err == nil {
		err = schema.Validate(body)
	}
	if err != nil {
		p.t.Errorf("the body %v: %v", body, err)
	}
}

// apiGuide is the text of docs/guides/http-api.md and docs/reference/http-api.md.
type apiGuide struct {
	t    *testing.T
	text string
}

// find returns the groups of each match. A pattern must match, or a rewritten guide would go unchecked.
func (g apiGuide) find(pattern string) [][]string {
	matches := regexp.MustCompile(pattern).FindAllStringSubmatch(g.text, -1)
	if len(matches) == 0 {
		g.t.Errorf("nothing in the guide matches %s", pattern)
	}
	return matches
}

func (g apiGuide) decode(text string) (body any) {
	if err := json.Unmarshal([]byte(text), &body); err != nil {
		g.t.Errorf("%s: %v", text, err)
	}
	return body
}

// curlForm returns the form that curl posts for its -F options.
func curlForm(options string) object {
	fields := object{}
	for _, m := range regexp.MustCompile(`-F '?([\w.]+)=(\S+)`).FindAllStringSubmatch(options, -1) {
		name, value := m[1], m[2]
		fields[name] = value
		if strings.HasPrefix(value, "@") && name != "job" {
			fields[name] = []any{value}
		}
	}
	return fields
}

func TestOpenAPIDescribesTheRequestsOfTheGuide(t *testing.T) {
	text, err := os.ReadFile("../../docs/guides/http-api.md")
	if err != nil {
		t.Fatal(err)
	}
	reference, err := os.ReadFile("../../docs/reference/http-api.md")
	if err != nil {
		t.Fatal(err)
	}
	guide, doc := apiGuide{t, string(text) + string(reference)}, readPublished(t)
	const target = `([a-z][\w./?=&${}-]*)`
	var named []publishedOperation
	for _, pattern := range []string{ // its groups are the method, the target, and a sign of a body
		`\bapi (?:-X (\w+) )?['"]?` + target + `['"]?( -[dFH] )?`, // sh
		`\bapi\((?:"([A-Z]+)", )?f?"` + target + `"(, json)?`,     // Python
		`(?:([A-Z]+) )?/v1/` + target + `"?( -[dFH] )?`,           // prose and curl
	} {
		for _, m := range guide.find(pattern) {
			method := http.MethodGet
			if m[3] != "" {
				method = http.MethodPost
			}
			named = append(named, doc.mustHave(cmp.Or(m[1], method), m[2]))
		}
	}
	for _, m := range guide.find("`\\??([a-z_]+)=\\w+`") {
		if !slices.ContainsFunc(named, func(op publishedOperation) bool { return op.takes(m[1], "query") }) {
			t.Errorf("no route of the guide has the parameter %s", m[1])
		}
	}
	for _, m := range guide.find(`api ` + target + ` -d '(\{.*\})'`) {
		doc.mustAccept(doc.mustHave("POST", m[1]), typeJSON, guide.decode(m[2]))
	}
	for _, m := range guide.find(`(?s)jq -n .*?'(\{.*?\})'.*?/v1/` + target) {
		body := regexp.MustCompile(`\$\w+`).ReplaceAllString(m[1], `"value"`)
		doc.mustAccept(doc.mustHave("POST", m[2]), typeJSON, guide.decode(body))
	}

	submit := doc.mustHave("POST", "jobs")
	for _, m := range guide.find("-F [^`\n]*") {
		doc.mustAccept(submit, typeForm, curlForm(m[0]))
	}
	for _, m := range guide.find(`(?m)^\w+ = (\{.*\})$`) {
		dictionary := regexp.MustCompile(`'.*'`).ReplaceAllString(m[1], `"script"`)
		doc.mustAccept(submit, typeJSON, guide.decode(dictionary))
	}
	for _, m := range guide.find("header `([\\w-]+)`") {
		if !submit.takes(m[1], "header") {
			t.Errorf("the header %s is not described", m[1])
		}
	}
}

func TestOpenAPINamesTheContentTypesOfAnswers(t *testing.T) {
	c, doc := newCluster(t), readPublished(t)
	c.submitAs("anna@nas", "/v1/jobs", "{name: build, schedule: {every: 24h}, run: echo}")
	c.submitAs("anna@nas", "/v1/schedules/build/trigger", "")
	for target := range strings.FieldsSeq("jobs/build/spec jobs/build/spec?format=json schedules/build/spec schedules/build/spec?format=json metrics openapi.json") {
		sent := c.get("/v1/" + target).header.Get("Content-Type")
		if doc.mustHave("GET", target).Responses["2XX"].Content[sent] == nil {
			t.Errorf("%s sends %s, which is not described", target, sent)
		}
	}
}
