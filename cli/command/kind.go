package command

import (
	"context"
	"fmt"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// Kind describes a collection in the API, such as jobs, queues or machines. Its methods implement the commands that list, show and change
// the items.
type Kind[T any] struct {
	All apitype.Endpoint[apitype.None, apitype.List[T]] // needed by Ls
	One apitype.Endpoint[apitype.None, T]               // needed by Get, Show and Each

	List string          // the "kind" field of a list in JSON output
	Many string          // the plural for messages, such as "queues"
	Name func(*T) string // returns the name by which the API finds an item

	Check func(*Call, *T) error // may refuse an item that Get has fetched; may be nil

	Paged  bool                             // the API returns the list in pages
	Keep   func(*Call, *T) bool             // reports whether to list an item; if nil, all items are listed
	Head   []string                         // the headings of the table's columns
	Wide   []string                         // the headings of columns that appear only with -o wide
	Sparse []string                         // the columns that are left out if all their cells are empty
	Row    func(*Call, *T) []any            // returns the table row of an item
	Fit    func(*Call, *screen.Answer, []T) // adapts the whole table to the terminal; may be nil
	None   string                           // message for an empty list
}

// Ls is the command that lists all items of this kind.
func (k Kind[T]) Ls(ctx context.Context, c *Call) error {
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (_ screen.Answer, err error) {
		var l *apitype.List[T]
		if k.Paged {
			l, err = client.Gather(ctx, c.API, k.All)
		} else {
			l, err = c.API.Read(ctx, k.All)
		}
		if k.Keep != nil {
			l.Items = slices.DeleteFunc(l.Items, func(v T) bool { return !k.Keep(c, &v) })
		}
		a := k.Answer(c, l.Index, l.Items)
		if len(c.Opt.Selector) > 0 {
			a.Empty = fmt.Sprintf("No %s match. To list all: %s", k.Many, paste.Line(c.Path))
		}
		return a, err
	})
}

// Answer returns the output for a list of items. index is the Raft log index at which the list was read.
func (k Kind[T]) Answer(c *Call, index uint64, items []T) screen.Answer {
	a := screen.Answer{Value: screen.List(k.List, index, items), Table: screen.NewTable(k.Head...), Empty: k.None}
	for i := range items {
		a.Add(k.Name(&items[i]), k.Row(c, &items[i])...)
	}
	if !c.Screen.Wide() {
		a.Table.Drop(k.Wide...)
	}
	for _, heading := range k.Sparse {
		a.Table.DropIfEmpty(heading)
	}
	if k.Fit != nil {
		k.Fit(c, &a, items)
	}
	return a
}

// Done prints a message about a changed item, or with -o the item itself.
func (k Kind[T]) Done(c *Call, v *T, format string, args ...any) error {
	return c.Screen.Done(v, []string{k.Name(v)}, format, args...)
}

// Show returns the command that shows one item of this kind.
func (k Kind[T]) Show(answer func(*Call, *T) screen.Answer) func(context.Context, *Call) error {
	return func(ctx context.Context, c *Call) error {
		return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
			v, err := k.Get(ctx, c, c.Args[0])
			if err != nil {
				return screen.Answer{}, err
			}
			return answer(c, v), nil
		})
	}
}

// Get fetches one item of this kind from the API.
func (k Kind[T]) Get(ctx context.Context, c *Call, ref string) (*T, error) {
	v, err := c.API.Read(ctx, k.One.At(ref))
	if err == nil && k.Check != nil {
		err = k.Check(c, v)
	}
	return v, err
}

// Checking returns a copy of the kind with another Check.
func (k Kind[T]) Checking(check func(*Call, *T) error) Kind[T] {
	k.Check = check
	return k
}

// Change changes one item through the API. It returns the updated item and a message for the user.
type Change[T any] func(ctx context.Context, c *Call, v *T) (now *T, text string, err error)

// Act returns a Change that posts an action without a body, such as pause.
func (k Kind[T]) Act(act apitype.Endpoint[apitype.None, T], text func(*T) string) Change[T] {
	return func(ctx context.Context, c *Call, v *T) (*T, string, error) {
		now, err := c.API.Write(ctx, act.At(k.Name(v)))
		return now, text(now), err
	}
}

// Remove returns a Change that deletes an item. text is the message, with a placeholder for the item's name.
func (k Kind[T]) Remove(remove apitype.Endpoint[apitype.None, T], text string) Change[T] {
	return func(ctx context.Context, c *Call, v *T) (*T, string, error) {
		_, err := c.API.Write(ctx, remove.At(k.Name(v)))
		return v, fmt.Sprintf(text, k.Name(v)), err
	}
}

// Each returns a command that calls ChangeAll and ShowChanged.
func (k Kind[T]) Each(verb string, change Change[T]) func(context.Context, *Call) error {
	return func(ctx context.Context, c *Call) error {
		all, err := k.ChangeAll(ctx, c, verb, change)
		if err != nil {
			return err
		}
		return k.ShowChanged(c, all)
	}
}

// ChangeAll applies change to every item named on the command line, and tells a person of each. It fetches all items first, so that a typing
// error changes nothing. If verb is not empty, it asks for confirmation before it changes several items.
func (k Kind[T]) ChangeAll(ctx context.Context, c *Call, verb string, change Change[T]) ([]*T, error) {
	all := make([]*T, len(c.Args))
	for i, ref := range c.Args {
		v, err := k.Get(ctx, c, ref)
		if err != nil {
			return nil, err
		}
		all[i] = v
	}
	if verb != "" && len(all) > 1 {
		if err := c.Confirm(ctx, fmt.Sprintf("%s %d %s?", verb, len(all), k.Many)); err != nil {
			return nil, err
		}
	}
	for i, v := range all {
		now, text, err := change(ctx, c, v)
		if err != nil {
			return nil, err
		}
		all[i] = now
		if c.Screen.ForPrograms() {
			continue
		}
		if err := k.Done(c, now, "%s", text); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// ShowChanged prints the changed items for a program, as one document. A person has been told by ChangeAll.
func (k Kind[T]) ShowChanged(c *Call, all []*T) error {
	if !c.Screen.ForPrograms() {
		return nil
	}
	return c.Screen.Show(screen.Answer{Value: screen.OneOrList(k.List, all)})
}

// Rm returns a command that deletes the named items without confirmation. text builds the message from the typed name and the API's response.
func Rm[T any](remove apitype.Endpoint[apitype.None, T], text func(ref string, v *T) string) func(context.Context, *Call) error {
	return func(ctx context.Context, c *Call) error {
		for _, ref := range c.Args {
			v, err := c.API.Write(ctx, remove.At(ref))
			if err != nil {
				return err
			}
			if err := c.Screen.Done(nil, nil, "%s", text(ref, v)); err != nil {
				return err
			}
		}
		return nil
	}
}
