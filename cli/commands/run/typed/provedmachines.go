package typed

import (
	"bytes"
	"errors"
	"slices"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
)

// WithProvedMachines returns the job file of a stage, restricted to the machines that were proved to share its folder. No key stands for
// WorkdirIsCallers, so the file alone would let any machine use its own folder of that path.
func WithProvedMachines(file string, st *task.StageSpec) (string, error) {
	if !st.WorkdirIsCallers || len(st.WorkdirMounts) == 0 {
		return file, nil
	}
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(file), &root); err != nil || len(root.Content) == 0 {
		return file, err
	}
	proved := folderRule{machines: task.Map(st.WorkdirMounts, func(m task.WorkdirMount) string { return m.Machine })}.requirement().String()
	require := valueOf(valueOf(root.Content[0], "placement", yaml.MappingNode), "require", yaml.SequenceNode)
	if slices.ContainsFunc(require.Content, func(n *yaml.Node) bool { return n.Value == proved }) {
		return file, nil
	}
	require.Content = append(require.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: proved})
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	err := errors.Join(e.Encode(&root), e.Close())
	return out.String(), err
}

// valueOf returns the value of a key in a mapping. If the key is missing, it adds an empty value of the given kind.
func valueOf(mapping *yaml.Node, key string, kind yaml.Kind) *yaml.Node {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	value := &yaml.Node{Kind: kind}
	mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	return value
}
