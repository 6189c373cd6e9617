package guess

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// expression matches a placeholder of GitHub Actions, such as ${{ secrets.KEY }}. Whoever writes $${{ means the text.
var expression = lazy.Regexp(`(?:^|[^$])(\$\{\{ *\w+\.[^\n]*?\}\})`)

var listVariables = "For the variables of a task: " + paste.Command("lanjobs help tasks")

// expressions is for ${{ … }}, with which a job may succeed although it has got the text instead of a value.
func (s *stage) expressions() []Finding {
	texts := slices.Concat([]string{s.Setup, s.Run, s.Workdir}, s.Results, s.Reports)
	if !s.job.isTyped() { // in a line, the person has put it in quotes for the program
		texts = append(texts, s.Command...)
	}
	for _, variable := range s.Env {
		texts = append(texts, variable.Value)
	}
	found := expression().FindStringSubmatch(strings.Join(texts, "\n"))
	if found == nil {
		return nil
	}
	return []Finding{{What: fmt.Sprintf("lanjobs does not fill in %s. For an environment variable, write ${NAME}. %s", found[1], listVariables)}}
}
