package task

import "testing"

func TestNumbers(t *testing.T) {
	var n Numbers
	for _, k := range []int{0, 1, 2, 7, 9, 10} {
		n.Add(k)
	}
	if got := n.String(); got != "0-2,7,9-10" || n.Len != 6 || !n.Complete() {
		t.Errorf("%s, %d", got, n.Len)
	}
	for k := 12; k < 100; k += 2 {
		n.Add(k)
	}
	if n.Complete() || n.Len != 50 {
		t.Errorf("%s is complete with %d numbers", &n, n.Len)
	}
}
