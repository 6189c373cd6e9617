package manual

import (
	"os"
	"slices"
	"testing"

	"lanjobs/cli/tests/repo"
)

// An example that no mark excuses is run by GeneralTest, so a new one cannot go untested.
func TestEveryExampleIsRunOrSaysWhyNot(t *testing.T) {
	pages, err := Pages(os.DirFS(repo.Root))
	if err != nil {
		t.Fatal(err)
	}
	counts := map[string]int{}
	for _, page := range pages {
		for _, e := range page.Examples() {
			counts[e.Test]++
			if e.Language == "" {
				t.Errorf("%s: give this block a kind, such as sh, yaml or text", e.Place)
			}
			if e.Test == "" {
				t.Logf("%s (%s) is not run: %s", e.Place, e.Language, e.WhyNotRun)
			}
		}
	}
	for test, n := range counts {
		if test == "" {
			t.Logf("%3d examples are not run", n)
			continue
		}
		t.Logf("%3d examples are run by %s", n, test)
		_, _, isInE2E := repo.Function(t, repo.Root+"/cli/tests/e2e", test)
		_, _, isInInterruptions := repo.Function(t, repo.Root+"/cli/tests/interruptions", test)
		if !isInE2E && !isInInterruptions {
			t.Errorf("the manual names %s, which neither cli/tests/e2e nor cli/tests/interruptions has", test)
		}
	}
}

func TestMarksSayWhoRunsAnExample(t *testing.T) {
	const block = "´´´sh\nls\n´´´\n"
	page := pageOf("a.md", "# Page\n"+block+
		"## One\n<!-- TestOne runs this section. -->\n"+block+
		"<!-- No test runs this block: it needs a GPU. -->\n´´´text\noutput\n´´´\n"+block+
		"### Inside\n"+block+
		"## Two\n"+block+
		"<!-- TestPage runs this page. -->\n"+block)
	var got []Coverage
	for _, e := range page.Examples() {
		got = append(got, e.Coverage)
	}
	want := []Coverage{{Test: GeneralTest}, {Test: "TestOne"}, {WhyNotRun: "it needs a GPU."}, {Test: "TestOne"}, {Test: GeneralTest}, {Test: "TestPage"}}
	if !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestOutputIsTheTextDirectlyBelowAnExample(t *testing.T) {
	const example, text = "´´´sh\nls\n´´´\n", "´´´text\na.txt\n´´´\n"
	page := pageOf("a.md", example+text+example+"<!-- end help -->\n"+text+example+"Another run prints:\n"+text+example)
	var got []string
	for _, e := range page.Examples() {
		got = append(got, e.Output)
	}
	if want := []string{"a.txt\n", "a.txt\n", "", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
