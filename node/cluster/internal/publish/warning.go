package publish

// This file tells the operator why the registry's Merkle log is not published. The reason appears in /readyz and in "dcann
// cluster status".

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// A failure holds the error of a leader's last attempt to publish. The failure is outdated once the term has ended.
type failure struct {
	term *lifecycle.LeaderTerm
	err  error
}

// publicError is an error whose text is safe to show to any client: it contains no path or address.
type publicError string

func (e publicError) Error() string { return string(e) }

// ReasonNotPublishing returns the reason why the log is not being published, or nil if this node knows of none. The error may carry details
// for the operator (errtext.AddPrivateDetails). Signer faults and witness objections are omitted, because they have their own
// warnings.
func (p *Publisher) ReasonNotPublishing() error {
	err := cmp.Or(p.Signer.checkFirstKey(), p.lastFailure())
	if err == nil || p.Signer.Fault() != nil || len(p.Cosigner.Objections.Active()) > 0 {
		return nil
	}

	if _, public := errors.AsType[publicError](err); !public {
		err = errtext.AddPrivateDetails(errors.New(errtext.PublicCauseOrLogHint(err)), errtext.TextForOperator(err))
	}
	return fmt.Errorf("the log is not published: %w", err)
}

// lastFailure returns the error of the last attempt to publish, if this node is still the leader of the same term.
func (p *Publisher) lastFailure() error {
	last := p.failure.Load()
	term := p.Leader.Leading()
	if last == nil || term == nil || last.term != term {
		return nil
	}
	return last.err
}
