// Package pake implements a password-authenticated key exchange. Two machines use it to verify that they know the same short code and to
// agree on a key, even if an attacker controls the network. The package only computes messages and does no I/O.
//
// The construction is CPace of draft-irtf-cfrg-cpace-21, suite CPACE-RISTR255-SHA512 in its initiator-responder form, with explicit key
// confirmation. Both sides derive a ristretto255 generator from the code, the channel and the session. They exchange Diffie-Hellman shares
// and hash the shared secret together with both messages:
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
// The group, from github.com/gtank/ristretto255, has prime order and therefore no points of small order. That library rejects non-canonical
// encodings, and this package rejects the identity element.
package pake
