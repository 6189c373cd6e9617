package command

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
)

// Kind is a kind of thing that the cluster keeps: jobs, queues, schedules, machines, tokens, clients. It has what the commands about them
// have in common.
type Kind[T any] struct {
	Path string          // API path of the collection
	List string          // the kind of their list, for programs
	Many string          // "queues"
	Name func(*T) string // returns the name by which the API finds an item

	Paged bool                 // the API returns them in pages
	Keep  func(*Call, *T) bool // whether Ls shows one; nil = yes
	Table func(c *Call, all []T) screen.Table
	None  string // message for an empty list
}

// Ls is the command that lists all items of this kind.
func (k Kind[T]) Ls(ctx context.Context, c *Call) error {
	cl, err := c.Reach.Ask(ctx)
	if err != nil {
		return err
	}
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		var l task.List[T]
		if k.Paged {
			l, err = reach.Gather[T](ctx, cl, k.Path, nil, nil)
		} else {
			err = cl.Get(ctx, k.Path, nil, &l)
		}
		if err != nil {
			return screen.Answer{}, err
		}
		l.Kind = k.List
		if k.Keep != nil {
			l.Items = slices.DeleteFunc(l.Items, func(v T) bool { return !k.Keep(c, &v) })
		}
		a := screen.Answer{Value: l, Table: k.Table(c, l.Items)}
		for i := range l.Items {
			a.Names = append(a.Names, k.Name(&l.Items[i]))
		}
		switch {
		case len(l.Items) > 0:
		case len(c.Opt.Selector) > 0:
			a.Foot = []string{fmt.Sprintf("No such %s. All: %s", k.Many, c.Path)}
		case k.None != "":
			a.Foot = []string{k.None}
		}
		return a, nil
	})
}

// Show returns the command that shows one item of this kind.
func (k Kind[T]) Show(answer func(*Call, *T) screen.Answer) func(context.Context, *Call) error {
	return Asking(func(ctx context.Context, c *Call, cl *reach.Client) error {
		return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
			v, err := k.Get(ctx, cl, c.Args[0])
			if err != nil {
				return screen.Answer{}, err
			}
			return answer(c, v), nil
		})
	})
}

// PathOf returns the API path of an item, or of an action on it.
func (k Kind[T]) PathOf(ref string, act ...string) string {
	return strings.Join(append([]string{k.Path, url.PathEscape(ref)}, act...), "/")
}

// Get fetches one item of this kind from the API.
func (k Kind[T]) Get(ctx context.Context, cl *reach.Client, ref string) (*T, error) {
	v := new(T)
	return v, cl.Get(ctx, k.PathOf(ref), nil, v)
}

// Post requests an action on an item, and returns the updated item.
func (k Kind[T]) Post(ctx context.Context, cl *reach.Client, ref, act string, body any) (*T, error) {
	v := new(T)
	return v, cl.Post(ctx, k.PathOf(ref, act), body, v)
}

// Change changes one thing. It returns the thing as it is afterwards, and what to tell a person.
type Change[T any] func(ctx context.Context, cl *reach.Client, v *T) (now *T, text string, err error)

// Act returns a Change that posts an action without a body, such as pause.
func (k Kind[T]) Act(act string, text func(*T) string) Change[T] {
	return func(ctx context.Context, cl *reach.Client, v *T) (*T, string, error) {
		now, err := k.Post(ctx, cl, k.Name(v), act, struct{}{})
		return now, text(now), err
	}
}

// Remove returns a Change that deletes an item. text is the message, with a placeholder for the item's name.
func (k Kind[T]) Remove(text string) Change[T] {
	return func(ctx context.Context, cl *reach.Client, v *T) (*T, string, error) {
		return v, fmt.Sprintf(text, k.Name(v)), cl.Delete(ctx, k.PathOf(k.Name(v)), nil, nil)
	}
}

// Each returns the command that changes all things that are named. It looks up all of them first, so that a typing error changes nothing.
// With a verb, such as Remove, it asks before it changes several.
func (k Kind[T]) Each(verb string, change Change[T]) func(context.Context, *Call) error {
	return Asking(func(ctx context.Context, c *Call, cl *reach.Client) error {
		all := make([]*T, len(c.Args))
		for i, ref := range c.Args {
			v, err := k.Get(ctx, cl, ref)
			if err != nil {
				return err
			}
			all[i] = v
		}
		if verb != "" && len(all) > 1 {
			if err := c.Confirm(ctx, fmt.Sprintf("%s %d %s?", verb, len(all), k.Many)); err != nil {
				return err
			}
		}
		for i, v := range all {
			now, text, err := change(ctx, cl, v)
			if err != nil {
				return err
			}
			all[i] = now
			if c.Screen.ForPrograms() {
				continue
			}
			if err := c.Screen.Done(nil, []string{k.Name(now)}, "%s", text); err != nil {
				return err
			}
		}
		if c.Screen.ForPrograms() {
			return c.Screen.Show(screen.Answer{Value: screen.OneOrList(k.List, all)})
		}
		return nil
	})
}

// Rm returns the command that removes things at once, without a question. text says what was removed: ref is what was typed, and v what
// the API says of it.
func (k Kind[T]) Rm(text func(ref string, v *T) string) func(context.Context, *Call) error {
	return Asking(func(ctx context.Context, c *Call, cl *reach.Client) error {
		for _, ref := range c.Args {
			v := new(T)
			if err := cl.Delete(ctx, k.PathOf(ref), nil, v); err != nil {
				return err
			}
			if err := c.Screen.Done(nil, nil, "%s", text(ref, v)); err != nil {
				return err
			}
		}
		return nil
	})
}
