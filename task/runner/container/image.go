package container

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/preflight"
)

// Image is an image that a runtime has on this machine.
type Image struct {
	ID         string
	Entrypoint []string
	Note       string // a line for the log of the task, if a pull has failed
	runtime    *Runtime
	env        []string // its variables, as NAME=value
	volumes    []string // the paths of its VOLUME instructions
}

// Order asks for an image.
type Order struct {
	Name  string
	Args  []string      // image_args; those that matter to a pull are used
	Limit time.Duration // for the pull; 0 means none
	Round string        // see task.Assignment; without it, no pull is remembered

	pull atomic.Pointer[lastWords]
}

// Pulling returns the last line that the pull has printed. ok is false if no pull has begun.
func (o *Order) Pulling() (line string, ok bool) {
	if said := o.pull.Load(); said != nil {
		return said.line(), true
	}
	return "", false
}

// Provide returns an image from the first runtime that has it, or else pulls it with the first that works. If none works, the error is
// that of preflight.Unmet.
func (rs *Runtimes) Provide(ctx context.Context, o *Order) (Image, error) {
	var first *Runtime
	var failures []string
	other := "" // names a runtime that may have the image, but does not work
	policy, _ := task.ImageFlag(o.Args, "--pull")
	fresh := policy == "always" || policy == "newer"
	for _, name := range rs.inOrderFor(o.Name) {
		r, err := rs.get(ctx, name)
		if err == nil && !fresh {
			image, missing := r.find(ctx, o)
			if missing != nil {
				rs.doubt(r) // it answers in the same way whether it lacks the image or has stopped working
				if r, err = rs.get(ctx, name); err == nil {
					image, missing = r.find(ctx, o) // it may have been restarting, and an image that was built here cannot be pulled
				}
			}
			if missing == nil {
				rs.noteHolder(o.Name, name)
				return image, nil
			}
		}
		if err != nil {
			failures = append(failures, name+": "+err.Error())
			if !errors.Is(err, errNotInstalled) {
				other = " (" + name + " does not work here: lanjobs doctor)"
			}
		} else if first == nil {
			first = r
			if fresh {
				break
			}
		}
	}
	switch {
	case ctx.Err() != nil:
		return Image{}, ctx.Err()
	case first == nil:
		need := task.Need{Kind: task.NeedRuntime}
		return Image{}, preflight.Unmet(need, "%s works (%s)", need, strings.Join(failures, "; "))
	case policy == "never":
		return Image{}, fmt.Errorf("image %s is not on this machine, and image_args has --pull never", o.Name)
	}
	rs.noteHolder(o.Name, first.Name)
	if fresh {
		return rs.refresh(ctx, first, o, other)
	}
	return rs.pull(ctx, first, o, other)
}

// maxHolders bounds Runtimes.holders, which is emptied when it is full.
const maxHolders = 1000

// inOrderFor returns the runtimes, first the one that was last used for an image. Otherwise each attempt would wait for a docker that hangs.
func (rs *Runtimes) inOrderFor(image string) []string {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	at := max(slices.Index(programs, rs.holders[image]), 0)
	return slices.Concat(programs[at:], programs[:at])
}

func (rs *Runtimes) noteHolder(image, program string) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.holders == nil || len(rs.holders) >= maxHolders {
		rs.holders = map[string]string{}
	}
	rs.holders[image] = program
}

// find returns an image if the runtime has it. Podman lets a short name match any image whose name ends with it, so it is asked for what
// docker would mean: the image of Docker Hub, one that was built here, or an id.
func (r *Runtime) find(ctx context.Context, o *Order) (Image, error) {
	if !r.podman || withRegistry(o.Name) == o.Name {
		return r.inspect(ctx, o)
	}
	image, err := r.inspect(ctx, &Order{Name: withRegistry(o.Name), Args: o.Args})
	if err != nil {
		image, err = r.inspect(ctx, &Order{Name: "localhost/" + o.Name, Args: o.Args})
	}
	if id := strings.TrimPrefix(o.Name, "sha256:"); err != nil && strings.Trim(id, "0123456789abcdef") == "" {
		if image, err := r.inspect(ctx, o); err == nil && strings.HasPrefix(image.ID, id) {
			return image, nil
		}
	}
	return image, err
}

// inspect returns an image if the runtime has it, for the platform that the order asks for.
func (r *Runtime) inspect(ctx context.Context, o *Order) (Image, error) {
	out, err := r.call(ctx, answerTimeout, nil, "image", "inspect", o.Name)
	if err != nil {
		return Image{}, fmt.Errorf("image %s: %w", o.Name, err)
	}
	var found []struct {
		ID, OS, Architecture string
		Config               struct {
			Entrypoint, Env []string
			Volumes         map[string]struct{}
		}
	}
	if json.Unmarshal(out, &found) != nil || len(found) == 0 || found[0].ID == "" {
		return Image{}, fmt.Errorf("image %s: the answer of %s cannot be read", o.Name, r.Name)
	}
	f := found[0]
	platform := f.OS + "/" + f.Architecture
	if wanted, given := task.ImageFlag(o.Args, "--platform"); given && !strings.HasPrefix(wanted+"/", platform+"/") {
		return Image{}, fmt.Errorf("image %s is for %s", o.Name, platform)
	}
	volumes := task.Map(slices.Collect(maps.Keys(f.Config.Volumes)), func(dir string) string { return path.Join("/", dir) })
	slices.Sort(volumes)
	return Image{ID: f.ID, Entrypoint: f.Config.Entrypoint, runtime: r, env: f.Config.Env, volumes: slices.Compact(volumes)}, nil
}

func (r *Runtime) pullArgs(o *Order) []string {
	args := []string{"pull"}
	for _, flag := range []string{"--platform", "--tls-verify", "--authfile", "--cert-dir"} {
		if value, _ := task.ImageFlag(o.Args, flag); value != "" {
			args = append(args, flag+"="+value)
		}
	}
	if r.podman {
		return append(args, withRegistry(o.Name))
	}
	return append(args, o.Name)
}

// withRegistry adds the registry that docker assumes, so that a name means the same image on all machines. Podman may refuse a name
// without one.
func withRegistry(name string) string {
	first, _, several := strings.Cut(name, "/")
	isHost := strings.ContainsAny(first, ".:") || first == "localhost" || first != strings.ToLower(first)
	if several && isHost {
		return name
	}
	return "docker.io/" + name
}
