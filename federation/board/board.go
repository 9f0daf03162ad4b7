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

// Board is what a root says. All keys are for Ed25519.
type Board struct {
	Members   map[string]jws.Multikey `json:"members"`   // by name; they sign root and targets
	Threshold int                     `json:"threshold"` // how many of them must
	Online    jws.Multikey            `json:"online"`    // signs snapshot and timestamp
}

// namesMember is the member of a root that has the names of the board, by key id.
const namesField = "x-dcann-members"

const maxMembers = 32

// Of returns the board of a zone. The caller may modify it.
func Of(z *federation.Zone) *Board {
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

func (b *Board) check(test bool) error {
	// If half of the members were enough, two groups could sign two different zones. If all were needed, one lost key
	// would make it impossible to sign again.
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

// root returns version 1 of the root of a board that has passed check.
func (b *Board) root(expires time.Time) *metadata.Metadata[metadata.RootType] {
	root := metadata.Root(expires)

	// add gives a key these roles, and returns its key id.
	add := func(of jws.Multikey, threshold int, roles ...string) string {
		_, key, id := tufKey(of)
		for _, role := range roles {
			_ = root.Signed.AddKey(key, role) // the role exists
			root.Signed.Roles[role].Threshold = threshold
		}
		return id
	}

	names := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(b.Members)) {
		id := add(b.Members[name], b.Threshold, metadata.ROOT, metadata.TARGETS)
		names[id] = name
	}
	add(b.Online, 1, metadata.SNAPSHOT, metadata.TIMESTAMP)
	root.Signed.UnrecognizedFields = map[string]any{namesField: names}
	return root
}

// tufKey returns an Ed25519 key as TUF has it. All results are zero for any other text.
func tufKey(text jws.Multikey) (public ed25519.PublicKey, key *metadata.Key, id string) {
	if parsed, err := jws.ParseMultikey(string(text)); err == nil && parsed.Ed25519() != nil {
		public = parsed.Ed25519()
		key, _ = metadata.KeyFromPublicKey(public)
		id, _ = key.ID()
	}
	return public, key, id
}

// canonical returns the bytes that are signed.
func canonical[T metadata.Roles](m *metadata.Metadata[T]) []byte {
	text, err := cjson.EncodeCanonical(m.Signed)
	if err != nil {
		panic(err) // only for fractions, which this package does not write
	}
	return text
}

// attach adds a signature if it is good, and reports whether it is.
func addSignature[T metadata.Roles](m *metadata.Metadata[T], key jws.Multikey, signature []byte) bool {
	public, _, id := tufKey(key)
	good := public != nil && ed25519.Verify(public, canonical(m), signature)
	if good {
		m.Signatures = append(m.Signatures, metadata.Signature{KeyID: id, Signature: signature})
	}
	return good
}

func fileOf[T metadata.Roles](name string, m *metadata.Metadata[T]) federation.File {
	text, _ := m.ToBytes(true) // canonical has encoded the same
	return federation.File{Name: name, Text: text}
}
