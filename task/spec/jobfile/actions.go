package jobfile

import (
	"fmt"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// This file has the advice for keys of GitHub Actions. It depends on their values, so that it can be copied.

// adviceForActions returns what to write instead of a key of a job or a stage, and the key that this supplies. It returns "" for other keys.
func adviceForActions(e entry) (advice, supplied string) {
	v := deref(e.value)
	switch e.name {
	case "runs-on":
		return insteadOfRunner(v), ""
	case "steps":
		return insteadOfSteps(v), "run"
	case "uses":
		return insteadOfAction(v.Value, nil), ""
	case "strategy", "matrix":
		return insteadOfMatrix(v), ""
	case "on":
		return insteadOfTrigger(v), ""
	case "timeout-minutes":
		if minutes, isNumber := integer(v.Value); isNumber {
			return fmt.Sprintf("write timeout: %dm", minutes), ""
		}
	case "continue-on-error":
		return elsewhere["allow_failure"], ""
	case "working-directory":
		if v.Value != "" && !names.IsAbsolute(v.Value) && !strings.HasPrefix(v.Value, "~") {
			return "send the folder with files, and begin the script with: cd " + paste.QuoteForSh(v.Value), ""
		}
	case "outputs":
		if v.Kind == yaml.MappingNode {
			return `files are results: ["out/*"]. A value needs no key; the script sets it: ` + paste.Command("lanjobs task output NAME VALUE"), ""
		}
	}
	return "", ""
}

// member returns the value of a key in a map. Its Kind is 0 if there is none.
func member(n *yaml.Node, key string) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return deref(n.Content[i+1])
		}
	}
	return &yaml.Node{}
}

// textsIn returns the text of a value, or those of a list.
func textsIn(n *yaml.Node) []string {
	if n.Kind == yaml.SequenceNode {
		return task.Map(n.Content, func(c *yaml.Node) string { return deref(c).Value })
	}
	return []string{n.Value}
}

// systemOfRunner has the label os for the first word of the name of a runner.
var systemOfRunner = map[string]string{"ubuntu": "linux", "linux": "linux", "macos": "darwin", "darwin": "darwin", "windows": "windows"}

// insteadOfRunner takes a name that GitHub does not have for that of a machine. With os=linux, a backup would archive any machine.
func insteadOfRunner(v *yaml.Node) string {
	const anyMachine = "remove it to use any machine; for one machine write placement: {require: [node=NAME]}"
	advice := anyMachine
	for _, label := range textsIn(v) {
		label = strings.ToLower(label)
		first, version, _ := strings.Cut(label, "-")
		isNumber := version != "" && version[0] >= '0' && version[0] <= '9'
		isVersion := isNumber || version == "" || version == "latest" || version == "slim"
		switch system := systemOfRunner[first]; {
		case system != "" && isVersion:
			advice = fmt.Sprintf("write placement: {require: [os=%s]}, or for one machine node=NAME", system)
		case slices.Contains([]string{"self-hosted", "any", "x64", "arm", "arm64"}, label):
		case label == "gpu":
			return elsewhere["gpu"]
		case names.Valid(label):
			return fmt.Sprintf("write placement: {require: [node=%s]}", label)
		}
	}
	return advice
}

// insteadOfSteps does not advise stages: steps share a folder, and stages do not.
func insteadOfSteps(v *yaml.Node) string {
	advice := []string{"write the commands of all steps as one script in run"}
	for _, step := range v.Content {
		action := member(deref(step), "uses").Value
		instead := insteadOfAction(action, member(deref(step), "with"))
		if instead != "" && !slices.Contains(advice, instead) {
			advice = append(advice, instead)
		}
	}
	return strings.Join(advice, "; ")
}

// insteadOfAction returns the key that does the work of a common action, or "". with has its inputs, and may be nil.
func insteadOfAction(action string, with *yaml.Node) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(action, "actions/"), "@")
	switch name {
	case "checkout":
		return "for checkout write files: [.]"
	case "upload-artifact":
		paths := []string{"out/*"}
		if with != nil && member(with, "path").Value != "" {
			paths = task.Map(strings.Split(strings.TrimSpace(member(with, "path").Value), "\n"), withoutFinalSlash)
		}
		return "for upload-artifact write results: " + AsList(paths)
	case "download-artifact":
		return "for download-artifact add {from: STAGE} to files"
	case "setup-python":
		return fmt.Sprintf(`for setup-python write setup: python3 -m venv "$%s" && pip install PACKAGE`, task.SetupDirVar)
	}
	return ""
}

func insteadOfMatrix(v *yaml.Node) string {
	if matrix := member(v, "matrix"); matrix.Kind != 0 {
		v = matrix
	}
	switch {
	case v.Kind == yaml.MappingNode && len(v.Content) > 2:
		return "list the combinations in a table, and write shards: {csv: FILE}; the column lr is ${LANJOBS_ITEM_LR}"
	case v.Kind == yaml.MappingNode && len(v.Content) == 2 && deref(v.Content[1]).Kind == yaml.SequenceNode:
		return fmt.Sprintf("write shards: {items: %s}; each task has its value in ${LANJOBS_ITEM}", AsList(textsIn(deref(v.Content[1]))))
	}
	return "write shards: {items: [a, b]}; each task has its value in ${LANJOBS_ITEM}"
}

func insteadOfTrigger(v *yaml.Node) string {
	times := member(v, "schedule")
	if times.Kind == yaml.SequenceNode && len(times.Content) > 0 {
		times = deref(times.Content[0])
	}
	if cron := member(times, "cron").Value; cron != "" {
		return fmt.Sprintf("write schedule: {cron: %q}", cron)
	}
	return `remove it: a job runs when you submit it. To repeat it, write schedule: {cron: "0 3 * * *"}`
}
