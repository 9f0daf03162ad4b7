package trees

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// This file builds proofs from the Merkle map. For each subject, the map holds an opening: the number of the subject's log
// leaves, and a hash chain over those leaves. A strand's leaves are its provider's acceptances and withdrawals.

// ProveSubject returns a subject's opening (its value in subjectMap) and a Merkle proof for it. subjectMap must be the newest map
// in r, or the result of [Trees.PublishedMap].
func ProveSubject(r pebble.Reader, subjectMap merkle.Map, subject merkle.Key) (merkle.Opening, []byte, error) {
	rows, err := openRows(r)
	if err != nil {
		return merkle.Opening{}, nil, err
	}
	proof, err := subjectMap.Prove(subject, rows)
	if err := errors.Join(err, rows.close()); err != nil {
		return merkle.Opening{}, nil, fmt.Errorf("cannot build a proof from the Merkle map: %w", err)
	}

	opening, err := merkle.VerifyMapProof(proof, subjectMap.Root(), subject)
	return opening, proof, err
}

// PublishedMap returns the map as of the last published checkpoint, whose log size is t.PublishedSize. unpublishedLeaves must
// hold all leaves that were added after that checkpoint.
func (t Trees) PublishedMap(r pebble.Reader, unpublishedLeaves []merkle.Leaf) (m merkle.Map, err error) {
	rows, err := openRows(r)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, rows.close()) }()

	sameSubject := func(a, b merkle.Leaf) bool { return a.Subject() == b.Subject() }
	var changes []merkle.SubjectChange
	for _, l := range slices.CompactFunc(sortedBySubject(unpublishedLeaves), sameSubject) {
		_, row, err := rows.Seek(l.Subject())
		if err != nil {
			return m, err
		}
		changes = append(changes, merkle.SubjectChange{Key: l.Subject(), Opening: row.OpeningAt(t.PublishedSize)})
	}
	return t.Map.Update(t.PublishedSize, changes, rows, nil)
}

// linkSize is the size of a link. A link is a row that is stored for one leaf of a strand. It holds the hash chain over the
// strand's earlier leaves, followed by the leaf itself.
//
// A proof of a strand's last statement needs the chain over all earlier statements. Without links, each proof would have to read
// all those statements, and no quota limits their number. The first leaf has no link, because the chain before it is zero.
const linkSize = 32 + merkle.LeafSize

func linkKey(subject merkle.Key, before uint64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{local, spaceLink}, subject[:]...), before)
}

// saveLink stores the link for leaf l, given the strand's opening before l. Only acceptances and withdrawals get links, and a
// strand's first leaf gets none.
func saveLink(b *pebble.Batch, before merkle.Opening, l merkle.Leaf) error {
	if before.Count == 0 || l.Type() != merkle.TypeAccepted && l.Type() != merkle.TypeWithdrawn {
		return nil
	}
	return b.Set(linkKey(l.Subject(), before.Count), append(before.Chain[:], l.Bytes()...), nil)
}

// StrandChainHash returns the hash chain over the first leafCount leaves of a strand. The strand must have more leaves than that.
func StrandChainHash(r pebble.Reader, strand merkle.Key, leafCount uint64) (chain merkle.Hash, err error) {
	if leafCount == 0 {
		return chain, nil
	}
	link, closer, err := r.Get(linkKey(strand, leafCount))
	if err != nil {
		return chain, fmt.Errorf("cannot read link %d of a strand's hash chain: %w", leafCount, err)
	}
	copy(chain[:], link)
	return chain, closer.Close()
}

func (t Trees) checkLinks(ctx context.Context, r pebble.Reader) error {
	it, err := r.NewIter(bounds(spaceLink))
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		err = ctx.Err()
		if err == nil {
			err = t.checkLink(r, it.Key(), it.Value())
		}
	}
	return errors.Join(err, it.Close())
}

// checkLink checks one link: extending its hash chain by its leaf must give the chain that is stored for the next leaf count.
func (t Trees) checkLink(r pebble.Reader, key, link []byte) error {
	damaged := fmt.Errorf("the database is inconsistent: the stored hash chain link %x does not match the Merkle map", key[2:])
	if len(link) != linkSize || len(key) < 8 {
		return damaged
	}

	before := merkle.Opening{Count: binary.BigEndian.Uint64(key[len(key)-8:]), Chain: merkle.Hash(link)}
	leaf, err := merkle.ParseLeaf(link[len(before.Chain):])
	if err != nil || !bytes.Equal(key, linkKey(leaf.Subject(), before.Count)) {
		return damaged
	}

	// The expected result is stored in the strand's next link or, after the strand's last leaf, in the map.
	next, _, err := ProveSubject(r, t.Map, leaf.Subject())
	if err == nil && next.Count > before.Count+1 {
		next.Chain, err = StrandChainHash(r, leaf.Subject(), before.Count+1)
	}
	if err == nil && next.Chain != before.AfterLeaf(leaf).Chain {
		return damaged
	}
	return err
}
