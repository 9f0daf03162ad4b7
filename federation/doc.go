// Package federation reads the root zone, which says which countries belong to the network, and with which
// keys (DESIGN 14). A [Follower] keeps a verified [Zone] up to date, and is a resolver.Trust for all
// countries:
//
//	zone, err := federation.NewFollower(federation.Config{Root: pinned, Dir: dir, Sources: urls})
//	err = zone.Refresh(ctx) // and again every few minutes, or with zone.Run
//	r := resolver.New(zone, resolver.Options{})
//
// Package board writes the zone. Start reading at countries.go, then zone.go.
//
// # Files
//
// The zone is a TUF repository with consistent snapshots and without delegations. All files are in one
// directory, which any web server can serve. So can a Follower's own copy.
//
//	N.root.json            the board, its threshold, and the online key     board        one year
//	N.targets.json         the hashes of its root and its target            board        one year
//	HASH.countries.json    that target: [Countries]
//	N.snapshot.json        the version of targets                           online key   7 days
//	timestamp.json         the version of the snapshot                      online key   24 hours
//
// The version of snapshot and timestamp is the time of their signing, in seconds since 1970. So it rises even
// if their signer has lost its files.
//
// # Beyond TUF
//
// A Follower also refuses a file that is valid for longer than the table says, and a version that lies in the
// future. So a stolen online key cannot freeze the zone for longer than a week after its last use. A Follower
// never takes older targets, even after keys have changed. And it goes on with the zone that it has when the
// timestamp expires: answers then say ZoneStale, until another file expires.
package federation
