package guess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// This file is for what only GitHub Actions fills in.

// insteadOfContext says what replaces an expression, by its first word.
var insteadOfContext = map[string]string{
	"matrix":  "List the values as  shards: {items: [a, b]}  and write ${LANJOBS_ITEM}",
	"secrets": "Keep the secret on the machine, in a file of env_files, and write ${NAME}",
	"env":     "Set the variable in env, and write ${NAME}",
	"vars":    "Set the variable in env, and write ${NAME}",
	"inputs":  "Declare it as  params: {NAME: {}}  and write ${LANJOBS_PARAM_NAME}, in capitals",
	"needs":   readOutput,
	"steps":   readOutput,
	"github":  listVariables,
	"runner":  listVariables,
}

var (
	readOutput    = "To read the output of an earlier stage: " + paste.Command("lanjobs task input STAGE.NAME")
	listVariables = "For the variables of a task: " + paste.Command("lanjobs help tasks")
)

// insteadOfVariable says what replaces a variable.
var insteadOfVariable = map[string]string{
	"GITHUB_OUTPUT":       "Write $LANJOBS_OUTPUT",
	"GITHUB_WORKSPACE":    "Write $PWD",
	"GITHUB_ENV":          "To pass a value to later stages, write it to $LANJOBS_OUTPUT",
	"GITHUB_STEP_SUMMARY": "Print the text, or write a file of reports",
	"RUNNER_TEMP":         "Write $PWD",
}

// expressions is for ${{ … }}, and for variables such as $GITHUB_OUTPUT.
func (s *stage) expressions() (all []Finding) {
	var contexts []string
	add := func(expression, effect string) {
		context := contextOf(expression)
		if !slices.Contains(contexts, context) {
			contexts = append(contexts, context)
			instead := cmp.Or(insteadOfContext[context], "For an environment variable write ${NAME}")
			all = append(all, Finding{What: fmt.Sprintf("lanjobs does not fill in %s, so %s. %s", expression, effect, instead)})
		}
	}
	scripts := slices.DeleteFunc([]string{s.Setup, s.Run}, func(text string) bool { return !shell.IsSh(shell.LanguageOf(s.StageSpec, text)) })
	texts := slices.Concat([]string{s.Workdir}, task.Map(s.Env, func(kv task.KV) string { return kv.Value }), s.Results, s.Reports)
	if inline, found := shell.InlineScript(s.Command); found {
		scripts = append(scripts, strings.ReplaceAll(inline, "$${", "${"))
	} else if !s.job.isTyped() { // in a line, the person's shell has let it pass, so it is in quotes
		texts = append(texts, s.Command...)
	}
	for _, script := range scripts {
		for _, expression := range shell.ExpandedExpressions(script) {
			add(expression, "the script fails")
		}
	}
	for _, expression := range shell.Expressions(strings.Join(texts, "\n")) {
		if insteadOfContext[contextOf(expression)] != "" { // any other may be meant for the program
			add(expression, "it stays as it is")
		}
	}
	return append(all, s.actionsVariable()...)
}

func contextOf(expression string) string {
	context, _, _ := strings.Cut(strings.Trim(expression, "${} \t"), ".")
	return context
}

// actionsVariable looks only at the stage's own script. A script file may be written for both systems.
func (s *stage) actionsVariable() []Finding {
	for _, v := range s.run.variables {
		instead := insteadOfVariable[v.Name]
		isSet := s.setsVariable(v.Name) || slices.Contains(s.run.assigned, v.Name) || len(s.EnvFiles) > 0
		if instead != "" && !v.HasDefault && !isSet && strings.Contains(s.Run, v.Name) {
			return []Finding{{What: fmt.Sprintf("$%s is empty in a task. %s", v.Name, instead)}}
		}
	}
	return nil
}
