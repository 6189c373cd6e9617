package discovery_test

import (
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

type noStore struct{ discovery.BookStore }

func (noStore) Load(int) (map[task.NodeID]discovery.Peer, error) { return nil, nil }
func (noStore) Save(task.NodeID, discovery.Peer) error           { return nil }

func TestContacts(t *testing.T) {
	for _, c := range []struct {
		name          string
		members, self int
		voters        []int
		want          []int
	}{
		{name: "all of ten", members: 10, self: 4, voters: []int{0}, want: []int{0, 1, 2, 3, 5, 6, 7, 8, 9}},
		{name: "voters and neighbours", members: 100, self: 50, voters: []int{1, 2, 3, 49, 90}, want: []int{1, 2, 3, 47, 48, 49, 51, 52, 90}},
		{name: "in a circle", members: 100, self: 99, voters: []int{10, 20, 30}, want: []int{0, 1, 2, 10, 20, 30, 96, 97, 98}},
		{name: "too many voters", members: 100, self: 50, voters: []int{1, 2, 3, 4, 5, 6, 7}, want: []int{1, 2, 3, 4, 5, 48, 49, 51, 52}},
	} {
		idOf := func(n int) task.NodeID { return task.NodeID(fmt.Sprintf("%02d", n)) }
		book, err := discovery.OpenBook(noStore{}, memnet.NewClock(), discard)
		if err != nil {
			t.Fatal(err)
		}
		for n := range c.members {
			about := discovery.About{Votes: slices.Contains(c.voters, n)}
			book.Update(idOf(n), discovery.Peer{About: about})
		}
		g := &discovery.Gossip{Self: idOf(c.self), Book: book}
		if got := g.Contacts(); !slices.Equal(got, task.Map(c.want, idOf)) {
			t.Errorf("%s: the contacts are %v, want %v", c.name, got, c.want)
		}
	}
}
