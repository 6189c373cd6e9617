// Package pake lets two machines that share a short code find out whether they do, and agree on a key, over a network in which
// everything may be read and altered. It is pure: messages in, messages out; it sends nothing and knows no clock.
//
// The construction is CPace of draft-irtf-cfrg-cpace-21, suite CPACE-RISTR255-SHA512 in its initiator-responder form, with
// explicit key confirmation. Both sides turn the code, the channel and the session into a generator of ristretto255, exchange
// Diffie-Hellman shares of it, and hash the result with all that was said:
//
//	joiner                                         leader
//	Start: share Ya, claim       --------------->
//	                             <---------------  Answer: share Yb, proof Tb
//	Finish: checks Tb; proof Ta  --------------->
//	                                               Check: checks Ta
//	                             <---------------  Seal: the secret, under a key of this exchange
//
// An eavesdropper learns nothing about the code. A participant can test only one code per exchange, because a Start can be finished only
// once. Both sides get the same keys only if code, channel, session, claim and both shares match, so any tampering makes the exchange fail.
// Each direction has its own proof key, so a reflected message is rejected.
//
// The group is github.com/gtank/ristretto255: prime order, so no point of small order exists; encodings that are not canonical
// are refused by it, the identity by this package.
package pake
