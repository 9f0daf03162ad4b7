package board

import (
	"cmp"
	"crypto/ed25519"
	"encoding/hex"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/secure-systems-lab/go-securesystemslib/cjson"
	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry/jws"
)

// specVersion is the TUF spec_version in the board's files. Each member's program builds these files from the proposal, and all
// members must sign the same bytes. All releases must therefore write the same value, whatever go-tuf's default is.
const specVersion = "1.0.31"

// Board says who may sign the root zone, the list of all countries' registries. The zone is a repository of The Update Framework
// (TUF), and a Board is the content of the zone's root file. The members are people, who sign changes offline. The online key is
// on a server, which uses it regularly to confirm that the zone is still current. All keys are Ed25519 keys.
type Board struct {
	Members   map[string]jws.Multikey `json:"members"`   // the members' keys, by name; the members sign the root and targets files
	Threshold int                     `json:"threshold"` // how many members must sign
	Online    jws.Multikey            `json:"online"`    // signs snapshot and timestamp
}

// namesField is a custom field of the root file. It maps the key ids of the board to the members' names.
const namesField = "x-dcann-members"

const maxMembers = 32

// FromZone returns the board that a zone's root file defines. The caller may modify the result.
func FromZone(z *federation.Zone) *Board {
	root := z.Root.Signed
	key := func(id string) jws.Multikey {
		raw, _ := hex.DecodeString(root.Keys[id].Value.PublicKey)
		return federation.MultikeyOf(raw)
	}

	b := &Board{
		Members:   map[string]jws.Multikey{},
		Threshold: root.Roles[metadata.ROOT].Threshold,
		Online:    key(root.Roles[metadata.TIMESTAMP].KeyIDs[0]),
	}
	names, _ := root.UnrecognizedFields[namesField].(map[string]any)
	for _, id := range root.Roles[metadata.ROOT].KeyIDs {
		name, _ := names[id].(string)
		b.Members[cmp.Or(name, id)] = key(id)
	}
	return b
}

var memberName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,63}$`)

// The method check validates the threshold, the names and the keys. The "test" argument says whether the board belongs to a test
// network.
func (b *Board) check(test bool) error {
	// The threshold must exceed half of the members, or two groups could sign two different zones. Outside a test network, it
	// must not require all members, or one lost key would make it impossible to sign again.
	n := len(b.Members)
	majority := 2*b.Threshold > n && b.Threshold <= n
	unanimous := b.Threshold == n
	allowed := majority && (test || !unanimous)
	if n > maxMembers || !allowed {
		return invalid("the board's signing threshold is %d of %d members: expected more than half, such as 3 of 5; "+
			"only a test network may require all members to sign", b.Threshold, n)
	}

	owners := map[jws.Multikey]string{b.Online: "the online key"}
	for name, key := range b.Members {
		switch {
		case !memberName.MatchString(name):
			return invalid("member %.80q: expected a name of a-z, 0-9, . and -", name)
		case owners[key] != "":
			return invalid("members %s and %s have the same key: each needs its own", name, owners[key])
		}
		owners[key] = "member " + name
	}

	for key, owner := range owners {
		if public, _, _ := tufKey(key); public == nil {
			return invalid("%s is %.80q: expected an Ed25519 key (dcann zone key)", owner, key)
		}
	}
	return nil
}

// The method root returns an unsigned root file with version 1 for the board. The board must have passed b.check.
func (b *Board) root(expires time.Time) *metadata.Metadata[metadata.RootType] {
	root := metadata.Root(expires)
	root.Signed.SpecVersion = specVersion

	// add assigns a key to the given roles, sets their threshold, and returns the key's TUF ID.
	add := func(multikey jws.Multikey, threshold int, roles ...string) string {
		_, key, id := tufKey(multikey)
		for _, role := range roles {
			_ = root.Signed.AddKey(key, role) // fails only for an unknown role
			root.Signed.Roles[role].Threshold = threshold
		}
		return id
	}

	names := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(b.Members)) {
		id := add(b.Members[name], b.Threshold, metadata.ROOT, metadata.TARGETS)
		names[id] = name
	}
	const onlineThreshold = 1
	add(b.Online, onlineThreshold, metadata.SNAPSHOT, metadata.TIMESTAMP)
	root.Signed.UnrecognizedFields = map[string]any{namesField: names}
	return root
}

// tufKey converts an Ed25519 Multikey to a TUF key and its id. All results are zero if the argument is not such a key.
func tufKey(text jws.Multikey) (public ed25519.PublicKey, key *metadata.Key, id string) {
	if parsed, err := jws.ParseMultikey(string(text)); err == nil && parsed.Ed25519() != nil {
		public = parsed.Ed25519()
		key, _ = metadata.KeyFromPublicKey(public)
		id, _ = key.ID()
	}
	return public, key, id
}

// canonical returns the bytes that a signature of m covers: its signed part as canonical JSON.
func canonical[T metadata.Roles](m *metadata.Metadata[T]) []byte {
	text, err := cjson.EncodeCanonical(m.Signed)
	if err != nil {
		panic(err) // fails only for non-integer numbers, which this package does not write
	}
	return text
}

// addSignature appends the signature to m if the given key verifies it. It reports whether the signature was appended.
func addSignature[T metadata.Roles](m *metadata.Metadata[T], key jws.Multikey, signature []byte) bool {
	public, _, id := tufKey(key)
	good := public != nil && ed25519.Verify(public, canonical(m), signature)
	if good {
		m.Signatures = append(m.Signatures, metadata.Signature{KeyID: id, Signature: signature})
	}
	return good
}

// fileOf encodes m as the file with this name.
func fileOf[T metadata.Roles](name string, m *metadata.Metadata[T]) federation.File {
	const indented = true
	text, _ := m.ToBytes(indented) // cannot fail, because the function canonical has already encoded the same value
	return federation.File{Name: name, Text: text}
}
