package node

import (
	"lanjobs/fsm"
	"lanjobs/node/raft/voters"
)

// onlyVoteOffer returns the advice to give this machine the only vote, if that would have kept the cluster working and is possible now.
func (inst *instance) onlyVoteOffer() (offer voters.Offer) {
	if inst.outage == nil {
		return offer
	}
	stoodStill, self := inst.outage.StoodStill(), inst.identity.NodeID
	if stoodStill == 0 {
		return offer
	}
	if inst.core.Raft.LeaderID() == "" || inst.core.alone() || inst.core.blocked(self) {
		return offer
	}
	inst.core.Ledger.Read(func(s *fsm.State) { offer = voters.OfferOnlyVote(s, self, stoodStill) })
	return offer
}

// OutageNotice implements api.Outage.
func (m backend) OutageNotice() string {
	offer := m.onlyVoteOffer()
	if offer.Fix == "" {
		return ""
	}
	return offer.Reason + ". " + offer.Fix
}

// DismissOutage implements api.Outage.
func (m backend) DismissOutage() {
	if m.outage != nil {
		m.outage.ForgetStandstill()
	}
}

// mayWorkAlone reports whether this machine may vote and is no laptop. It does not ask the ledger, which is empty after a start without a leader.
func (inst *instance) mayWorkAlone() bool {
	info := inst.info()
	laptop, _ := info.Label("laptop")
	return info.Voter && laptop != "true"
}
