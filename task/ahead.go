package task

// AheadPerSlot is how many shards may wait on a machine for each of its slots.
const AheadPerSlot = 24

// NoSlot is the outcome of an attempt that has waited too long for a slot. Every version takes it as a move that costs nothing.
func NoSlot() Outcome {
	return Outcome{End: EndDrained, Message: "not started, because no slot became free"}
}

// MaxAhead returns how many shards may wait on a machine for a slot.
func MaxAhead(slots int) int { return min(AheadPerSlot*slots, MaxSlots) }

// MayWait reports whether the shards of a stage can be handed out ahead of time, as far as the job says.
func (s *Spec) MayWait(st *StageSpec) bool {
	unlimited := st.Parallelism == 0 && st.PerMachine == 0 && st.Resources == Resources{}
	// A lost machine repeats what it has not reported, and takes a lease from each shard that waited.
	repeatable := st.ShardKey == "" && !st.Success.FailFast && st.Retry.LeaseLosses >= DefaultRetry().LeaseLosses
	// The run time says nothing about files and containers. The other kinds of shards have an order or a machine of their own.
	plain := !s.Travels(st) && st.Image == "" && !st.Broadcast && len(st.Weights)+len(st.Prefer) == 0 && st.WeightColumn == ""
	return unlimited && repeatable && plain
}
