package merkle_test

import (
	"fmt"
	"log"

	"github.com/dcann/dcann/registry/merkle"
)

// The type rows implements merkle.Rows for a single subject. A registry reads its database instead.
type rows struct {
	key merkle.Key
	row merkle.Row
}

func (r rows) Seek(k merkle.Key) (merkle.Key, merkle.Row, error) {
	if string(k[:]) > string(r.key[:]) {
		return r.Next()
	}
	return r.key, r.row, nil
}

func (r rows) Next() (merkle.Key, merkle.Row, error) { return merkle.Key{}, nil, nil }

// A registry accepts a passport. It then proves that this passport is active, and that another passport does not exist.
func Example() {
	passport := merkle.RecordKey("did:dcann:fr:bciqgtx7wlmessfxvwna5f33y6k6pry47vn3easchjntadmn6vgaw7za")

	// The last three arguments are the sequence number, the time in milliseconds, and the signed operation's commitment.
	leaf, err := merkle.NewLeaf(merkle.TypeCreate, passport, 0, 1795000000000, [32]byte{1})
	if err != nil {
		log.Fatal(err)
	}
	registryLog, _ := merkle.Log{}.Append(leaf)

	// The map has an opening for each subject: a summary of its leaves in the log.
	opening := merkle.Opening{}.AfterLeaf(leaf)
	changes := []merkle.SubjectChange{{Key: passport, Opening: opening}}
	m, err := merkle.Map{}.Update(registryLog.Size(), changes, rows{}, nil)
	if err != nil {
		log.Fatal(err)
	}

	stored := rows{passport, merkle.Row{}.WithOpening(registryLog.Size(), opening)}

	for _, key := range []merkle.Key{passport, merkle.RecordKey("did:dcann:fr:nobody")} {
		proof, err := m.Prove(key, stored)
		if err != nil {
			log.Fatal(err)
		}
		// Anybody who trusts the root can verify the proof.
		proved, err := merkle.VerifyMapProof(proof, m.Root(), key)
		fmt.Println(proved.Count, proved.Status == merkle.Active, err)
	}
	// Output:
	// 1 true <nil>
	// 0 false <nil>
}
