package node

import (
	"context"

	"lanjobs/node/files/logstore"
	"lanjobs/node/files/transfer"
	"lanjobs/node/machine/doctor/peers"
	"lanjobs/node/machine/wake"
	"lanjobs/node/members/admission"
	"lanjobs/node/members/clones"
	"lanjobs/node/raft/consensus"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

// calls lists the calls that any member answers. The calls of workers to the leader are in node/leader/serve.go. A test checks that each
// transport.Method is in exactly one of the two tables.
var calls = map[transport.Method]call{
	transport.MethodWho:    {core: answer(itself, (*Core).who)},
	transport.MethodPing:   {core: answer(itself, (*Core).ping)},
	transport.MethodDigest: {core: answer(digestsOf, (*consensus.Digests).Answer)},
	transport.MethodNotify: {core: answer(itself, (*Core).sendForLeader)},
	transport.MethodCalled: {core: answer(sleeperOf, (*wake.Sleeper).Called)},
	transport.MethodBroken: {core: answer(brokenOf, (*brokenLedgers).hear)},

	transport.MethodRepaired:  {core: answer(itself, (*Core).hearRepair)},
	transport.MethodCompare:   {core: answer(splitsOf, (*splits).answer)},
	transport.MethodSleepers:  {core: answer(sleepersOf, (*sleepers.Table).Answer)},
	transport.MethodWakeFully: {core: answer(itself, (*Core).wakeFully)},

	transport.MethodAPI:       {instance: answer(itself, backend.answerAPI)},
	transport.MethodDoctor:    {instance: answer(itself, backend.answerDoctor)},
	transport.MethodWake:      {instance: answer(itself, backend.answerWake)},
	transport.MethodStorage:   {instance: answer(itself, backend.answerStorage)},
	transport.MethodLive:      {instance: answer(itself, backend.answerLive)},
	transport.MethodPath:      {instance: answer(itself, backend.answerPath)},
	transport.MethodProbe:     {instance: answer(peersOf, (*peers.Tester).AnswerProbe), strangers: true},
	transport.MethodHistory:   {instance: answer(itself, backend.answerHistory), strangers: true},
	transport.MethodTwin:      {instance: answer(clonesOf, (*clones.Detector).Answer), strangers: true},
	transport.MethodReadLog:   {instance: answer(logsOf, (*logstore.Store).Read)},
	transport.MethodReadLogs:  {instance: answer(logsOf, (*logstore.Store).ReadMany)},
	transport.MethodWatchLogs: {instance: answer(logsOf, (*logstore.Store).Watch)},
	transport.MethodCopyLog:   {instance: answer(logsOf, (*logstore.Store).SaveCopy)},
	transport.MethodHave:      {instance: answer(transferOf, (*transfer.Service).AnswerHave)},
	transport.MethodFind:      {instance: answer(transferOf, (*transfer.Service).AnswerFind)},
	transport.MethodKeep:      {instance: answer(transferOf, (*transfer.Service).AnswerKeep)},
	transport.MethodOriginal:  {instance: answer(transferOf, (*transfer.Service).AnswerOriginal)},
	transport.MethodPair:      {instance: answer(admissionOf, (*admission.Admission).Pair)},
	transport.MethodLogin:     {instance: answer(admissionOf, (*admission.Admission).Login)},
	transport.MethodJoin:      {instance: answer(admissionOf, (*admission.Admission).Join)},
	transport.MethodRejoin:    {instance: answer(admissionOf, (*admission.Admission).Rejoin)},
}

// call says who answers one kind of call. Either core or instance is set.
type call struct {
	core     callHandler[*Core]   // needs no real hardware, so it also works in virtual time; any node with a certificate may call it
	instance callHandler[backend] // needs the real machine; the leader refuses callers that are not in the ledger
	// strangers lets a node that is not in the ledger call a handler of the instance.
	strangers bool
}

// callHandler decodes and handles one kind of call.
type callHandler[O any] func(ctx context.Context, owner O, from task.NodeID, body []byte) (any, error)

// answer returns a handler that passes the decoded request to the method f of one part of the owner.
func answer[O, P, Q, R any](part func(O) P, f func(P, context.Context, task.NodeID, *Q) (*R, error)) callHandler[O] {
	return func(ctx context.Context, owner O, from task.NodeID, body []byte) (any, error) {
		return transport.Answer(ctx, part(owner), from, body, f)
	}
}

func itself[O any](owner O) O                    { return owner }
func digestsOf(c *Core) *consensus.Digests       { return c.digests }
func brokenOf(c *Core) *brokenLedgers            { return c.broken }
func splitsOf(c *Core) *splits                   { return &c.splits }
func sleeperOf(c *Core) *wake.Sleeper            { return c.sleeper }
func sleepersOf(c *Core) *sleepers.Table         { return c.parts.Sleeping.Table }
func clonesOf(m backend) *clones.Detector        { return m.clones }
func peersOf(m backend) *peers.Tester            { return m.peers }
func logsOf(m backend) *logstore.Store           { return m.logs }
func transferOf(m backend) *transfer.Service     { return m.files }
func admissionOf(m backend) *admission.Admission { return m.admission }
