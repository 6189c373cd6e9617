package machines

import (
	"context"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func runNodeShow(ctx context.Context, c *command.Call) error {
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		w, err := namedWorkload(ctx, c, c.Args[0])
		if err != nil {
			return screen.Answer{}, err
		}
		n := w.node
		n.Tasks = w.leases
		// The rest is worth showing even if this request fails.
		if stored, err := c.API.Read(ctx, apitype.GetStorage.At(n.ID)); err == nil {
			n.Storage = stored
		}
		a := nodeAnswer(c, n)
		a.Top = w.table(c)
		a.Top.Drop("NODE")
		storageFacts(&a, n.Storage)
		return a, nil
	})
}

// storageFacts adds what a machine stores, with a row for each kind of which it has something.
func storageFacts(a *screen.Answer, stored *apitype.StorageView) {
	if stored == nil {
		return
	}
	if stored.Problem != "" {
		a.Fact("stores", "unknown: "+stored.Problem)
		return
	}
	a.Fact("stores", task.Bytes(stored.Bytes))
	a.Table = screen.NewTable("STORED", "SIZE", "FILES", "WHAT FREES IT")
	for _, kind := range stored.Kinds {
		if kind.Files > 0 {
			a.Table.Add(kind.Title(), task.Bytes(kind.Bytes), kind.Files, kind.FreedBy)
		}
	}
}
