// Package federation fetches and verifies the root zone: the signed list of the countries in the network, with the
// addresses and keys of their registries. A [Follower] keeps a verified [Zone] up to date, and implements
// resolver.Trust for all countries:
//
//	zone, err := federation.NewFollower(federation.Config{Root: pinned, Dir: dir, Sources: urls})
//	err = zone.Refresh(ctx) // and again every few minutes, or with zone.Run
//	r := resolver.New(zone, resolver.Options{})
//
// Package board writes the zone. Start reading at countries.go, then zone.go.
//
// # Files
//
// The zone is a repository of The Update Framework (TUF), with consistent snapshots and without delegations. A board of
// several members signs the content with offline keys. An online key regularly signs a timestamp, to show that the
// content is still current. All files are in one directory, which any web server can serve. A Follower's local copy can
// be served in the same way.
//
//	file                   content                                          signed by    valid for
//	N.root.json            the board, its threshold, and the online key     board        one year
//	N.targets.json         the hashes of its root and its target            board        one year
//	HASH.countries.json    that target: [Countries]
//	N.snapshot.json        the version of targets                           online key   7 days
//	timestamp.json         the version of the snapshot                      online key   24 hours
//
// The version of a snapshot or timestamp is the Unix time at which it was signed. Versions therefore keep rising, even
// if the signer has lost its files.
//
// # Beyond TUF
//
// A Follower differs from a plain TUF client in three ways:
//
//   - It rejects a file that is valid for longer than the table says, and a version that lies in the future. With these
//     limits, a thief of the online key can freeze the zone for at most a week after last using the key.
//   - It never accepts older targets, even after keys have changed.
//   - It keeps using its zone after the timestamp has expired, until another file expires too. Meanwhile, answers are
//     marked ZoneStale.
package federation
