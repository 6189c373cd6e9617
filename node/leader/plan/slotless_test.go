package plan_test

import "testing"

func TestSlotlessShardsStartOnAFullMachineAndFreeNoSlot(t *testing.T) {
	f := newFarm(t, withCards("leader"))
	f.submitTo("default", "long", gpuStage(100, 0))
	f.step()
	slots, light := len(f.leases()), gpuStage(2, 0)
	light.Resources.NoSlot = true
	f.submitTo("default", "light", light)
	if f.step(); len(f.leases()) != slots+2 {
		t.Fatal(f.running())
	}
	if f.step(f.leases()...); len(f.leases()) != slots {
		t.Fatal(f.running())
	}
}
