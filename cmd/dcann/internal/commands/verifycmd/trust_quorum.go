package verifycmd

// This file compares a trust file's quorum with the quorum of cosignatures that the registry collects.

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/proof"
)

var (
	errWeakerQuorum = errors.New("the file of --from has a weaker quorum than the registry: pass the file of the voters' setting " +
		"'witnesses', or in a federation use dcann zone trust. If witnesses are gone for good, first remove them from the voters' file, " +
		"and restart the voters")
	errOtherWitnesses = errors.New("the file of --from requires witnesses that this node does not ask, so its users would reject " +
		"all proofs. If you asked a read replica, ask a voter. Otherwise add the setting 'witnesses' to the voters, and restart them. " +
		"If those witnesses are gone for good, pass a copy of the file without them, if need be with the line 'quorum none'")
	errUnknownWitnesses = errors.New("witnesses cosign the registry's log, but neither the file of --from nor this node lists any: " +
		"pass the file that was published, or ask a voter with --registry")
)

const (
	noticeWitnessesAdded = "the file of --from lists no witness, so the output has the registry's witnesses and quorum. " +
		"These lines lack the URLs that the voters' own file needs"
	noticeSharedQuorum = "WARNING: the registry has witnesses, but the output requires none, because its quorum also applies to " +
		"other countries' logs. To require them, give this country a trust file of its own"
)

// fitQuorum returns a trust file that the registry's proofs can satisfy. The file's quorum is at least as strong as the quorum of
// witnesses that the registry's voters require. fitQuorum also returns a notice for the user, which may be empty.
//
// The only change that fitQuorum makes is to add the registry's witnesses to a file that has none, so a node's report can never
// weaken a file. If such a file lists several countries, it keeps its weaker quorum, because one country's quorum would reject
// the other countries' proofs.
func fitQuorum(file string, log logDescription) (fitted, notice string, _ error) {
	statedText, err := firstTrust(log.keys, log.witnesses)
	if err != nil {
		return "", "", err
	}
	stated, err := proof.ParseTrust([]byte(statedText))
	if err != nil {
		return "", "", err
	}
	own, err := proof.ParseTrust([]byte(file))
	if err != nil {
		return "", "", err
	}

	if len(own.Witnesses("")) == 0 {
		// The first signature is the log's own, so any further signature is from a witness.
		isCosigned := strings.Count(log.checkpoint, "\n— ") > 1
		hasUnknownWitnesses := log.witnesses == "" && isCosigned
		country := stated.Logs()[0].Country
		isShared := slices.ContainsFunc(own.Logs(), func(l proof.Log) bool { return l.Country != country })
		switch {
		case isShared && (!stated.IsQuorum(nil) || hasUnknownWitnesses):
			return file, noticeSharedQuorum, nil
		case !stated.IsQuorum(nil):
			fitted, err = replaceQuorum(file, stated.QuorumLines())
			return fitted, noticeWitnessesAdded, err
		case hasUnknownWitnesses:
			return "", "", errUnknownWitnesses
		}
		return file, "", nil
	}

	// Match the witnesses by key, because the trust file and the registry may give the same witness different names.
	origin := stated.Logs()[0].Origin
	statedNames := map[string]string{}
	for _, w := range stated.Witnesses(origin) {
		statedNames[w.Key] = w.Name
	}

	available := map[string]bool{}
	for _, w := range own.Witnesses(origin) {
		_, _, hasCosigned := w.Cosignature(log.checkpoint)
		available[w.Name] = hasCosigned || statedNames[w.Key] != ""
	}
	if !own.IsQuorum(available) {
		return "", "", errOtherWitnesses
	}

	q := quorums{own: own, stated: stated, statedNames: statedNames}
	if own.QuorumLines() != stated.QuorumLines() && q.ownIsWeaker(own.Witnesses(origin), map[string]bool{}, map[string]bool{}) {
		return "", "", errWeakerQuorum
	}
	return file, "", nil
}

// The type quorums compares two quorums. The "own" field holds the operator's trust file, and the "stated" field holds what the
// registry reports.
type quorums struct {
	own, stated *proof.Trust
	statedNames map[string]string // the registry's witness names, by key
}

// ownIsWeaker reports whether some set of witnesses is a quorum in the operator's trust file, but not in the registry's. It
// recursively adds each subset of rest to the witnesses chosen so far. The two files may name a witness differently, so the
// chosen set is kept twice: ownSigned has the operator's names, and statedSigned has the registry's.
func (q quorums) ownIsWeaker(rest []proof.Witness, ownSigned, statedSigned map[string]bool) bool {
	if q.stated.IsQuorum(statedSigned) {
		return false
	}
	if q.own.IsQuorum(ownSigned) {
		return true
	}

	all := maps.Clone(ownSigned)
	for _, w := range rest {
		all[w.Name] = true
	}
	if !q.own.IsQuorum(all) {
		return false
	}

	w := rest[0]
	ownSigned[w.Name] = true
	statedSigned[q.statedNames[w.Key]] = true
	weaker := q.ownIsWeaker(rest[1:], ownSigned, statedSigned)
	delete(ownSigned, w.Name)
	delete(statedSigned, q.statedNames[w.Key])
	return weaker || q.ownIsWeaker(rest[1:], ownSigned, statedSigned)
}
