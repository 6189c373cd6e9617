package jobfile

import (
	"slices"

	"lanjobs/task"
)

// addImages gives the stages their images. A stage without one ignores the image_args of the top level, if another stage uses them.
func (b *builder) addImages(spec *task.Spec, f *file) {
	for i, s := range f.stages {
		spec.Stages[i].Image = get(s, "image", "")
	}
	linux := task.Requirement{Label: "os", Op: task.OpEqual, Values: []string{"linux"}}
	for i, s := range f.stages {
		st := &spec.Stages[i]
		if _, own := s.values["image_args"]; own || st.Image != "" || !spec.HasImage() {
			st.ImageArgs = some(get(s, "image_args", []string(nil)))
		}
		switch at := slices.IndexFunc(st.Require, func(r task.Requirement) bool { return r.Label == "os" && !r.Accepts("linux", true) }); {
		case st.Image == "":
		case at >= 0:
			b.diags.refuse(b.places.owner(s, "image"), "an image runs only on Linux, but placement.require has "+st.Require[at].String(), `for a stage without a container, write image: ""`)
		case !slices.ContainsFunc(st.Require, func(r task.Requirement) bool { return r.String() == linux.String() }):
			st.Require = append(st.Require, linux)
		}
	}
}
