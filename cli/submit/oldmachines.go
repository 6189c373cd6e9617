package submit

import (
	"slices"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/recipe"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/version"
	"lanjobs/task/text/wording"
)

// IsBefore070 reports whether a node has a version up to 0.6.0. Its level does not tell: 0.7.0 has added nothing to the ledger for files.
func IsBefore070(n apitype.NodeView) bool {
	return version.Valid(n.Version) && version.Compare(n.Version, "0.7.0-0") < 0
}

// noteUncheckedVideos names the machines that would take a video with a hole for a whole one.
func noteUncheckedVideos(c *command.Call, v *apitype.ClusterView, specs []*task.Spec) {
	var old []string
	for _, n := range v.Nodes {
		if IsBefore070(n) {
			old = append(old, n.Name)
		}
	}
	if len(old) > 0 && slices.ContainsFunc(specs, recipe.RefusesDamage) {
		c.Screen.Say("lanjobs: note: a damaged video may pass for a whole one until you upgrade %s. Keep the originals. See: %s",
			wording.FirstFew(old, 5, ", "), paste.Command("lanjobs help upgrade"))
	}
}
