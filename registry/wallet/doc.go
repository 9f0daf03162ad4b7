// Package wallet lets a person's or an organisation's program manage a registry record: it stores keys, edits the record, signs
// and submits the change, keeps its proof, and undoes a thief's changes.
//
// A record changes in three steps:
//
//	history, _, err := c.Replay(ctx, id)      // package client: fetched, and verified on this machine
//	draft := wallet.Update(history)           // a copy of the current record, to be edited
//	op, err := draft.Sign(key, time.Now())    // then c.Submit(ctx, op.Bytes())
//
// A Draft (draft.go) starts from Create, Update, Recover (recover.go), Deactivate or Erase. Its methods add and remove strands.
// Decoys (decoys.go) hide how many strands there are. AddKey, RetireKey and RemoveKey edit the listed keys (listedkeys.go).
//
// A Wallet (wallet.go) performs these steps safely: it resends requests that got no response (send.go), compares each proof with
// the previous one (prove.go), and moves a passport to another country (mover.go).
//
// An Outbox (outbox.go) keeps a signed object until the registry has confirmed it, so that the object can be resent after a crash
// or a lost response. A Dir (dir.go) is a directory for irreplaceable data: named keys, the disclosures of private strands, and
// outboxes. A Dir is optional, and keys can be files anywhere (keyfile.go).
package wallet
