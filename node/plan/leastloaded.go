package plan

// leastLoaded gives a shard to the machine with the smallest share of used slots. Each preference that a machine meets counts as much as a
// whole empty machine, so a preferred machine is used as long as it has room.
// Among equals it takes the home of the job, which has its files already.
type leastLoaded struct{}

func (leastLoaded) choose(p *pick, f *fit) int {
	best, least := -1, 0.0
	for i := range f.seats {
		m := &f.seats[i]
		if m.free <= 0 || f.need.big+m.claimed.big > 0 && !m.enough(&f.need) { // same as !m.room(&f.need), inlined for speed
			continue
		}
		if load := m.full - m.prefers; best < 0 || load < least || load == least && m.id == p.job.Spec.Home.Node {
			best, least = i, load
		}
	}
	return best
}
