package batch

// HasFinishedItem reports whether the task has got beyond its first item, so that some of its work counts however the attempt ends.
func (d *Dealer) HasFinishedItem() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.Holds && d.Position > d.cfg.Range.Start
}
