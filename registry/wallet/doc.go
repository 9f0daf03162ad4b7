// Package wallet does what the program of a person or an organisation needs to own a record: it keeps keys,
// edits the record, signs the change, sends it, keeps its proof, and undoes what a thief did.
//
// A record changes in three steps:
//
//	history, _, err := c.Replay(ctx, id)     // package client: fetched, and verified on this machine
//	draft := wallet.Update(history)          // a copy of the record in force, to be edited
//	op, err := draft.Sign(key, time.Now())   // then c.Submit(ctx, op.Bytes())
//
// A Draft (draft.go) starts from Create, Update, Recover (recover.go), Deactivate or Erase. Its methods add
// and remove strands among decoys (decoys.go), which hide how many strands there are. AddKey, RetireKey and
// RemoveKey edit the listed keys (listedkeys.go).
//
// A Wallet (wallet.go) does these steps safely: it sends again what got no answer (send.go), compares each
// proof with the one before (prove.go), and moves a passport to another country (mover.go).
//
// An Outbox (outbox.go) keeps a signed object until the registry has confirmed it, so that it can be sent
// again after a crash or a lost answer. A Dir (dir.go) is a directory that keeps what nobody can give back:
// keys by name, disclosures of granted strands, outboxes. Nothing here needs a Dir: keys may as well be files
// anywhere (keyfile.go).
package wallet
