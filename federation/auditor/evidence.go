package auditor

import (
	"fmt"

	"github.com/dcann/dcann/registry/audit"
)

// checkEvidence returns an error if an evidence file shows that the log has forked or broken a rule. The file may also come from
// the witness, which shares the auditor's directory.
func (m *mirror) checkEvidence() error {
	for _, claim := range []audit.Claim{audit.Fork, audit.Rule} {
		if path, kept := m.dir.FindEvidence(claim); kept && m.failed == nil {
			m.failed = &MisbehaviourError{Detail: "the log " + m.target.Origin + " was found to misbehave", Evidence: path, Final: true}
		}
	}
	return m.failed
}

// keepEvidence stores the evidence of a misbehaviour, and returns a MisbehaviourError.
func (m *mirror) keepEvidence(misbehaviour *audit.MisbehaviourError) error {
	e := misbehaviour.Evidence
	leafCount := int64(0)
	if e.Claim == audit.Rule { // to confirm a broken rule, a third party must replay the leaves
		leafCount = e.Prefix.Size
	}
	path, err := m.dir.SaveEvidence(e, section(m.file, 0, leafCount))

	// A wrong clock can be corrected. Any other misbehaviour permanently ends the audit of this log.
	f := &MisbehaviourError{Detail: misbehaviour.Detail, Evidence: path, Final: e.Claim != audit.Clock}
	if err != nil {
		f.Detail = fmt.Sprintf("%s; the evidence could not be written: %v", misbehaviour, err)
		f.Evidence = ""
	}
	if err == nil && e.Claim == audit.Rule {
		_ = m.fs.Remove(m.dir.FilePath(suspicionFile)) // a leftover suspicion file is ignored once evidence exists
	}
	if f.Final {
		m.failed = f
	}
	return f
}
