package cluster

import (
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// This file proposes approvals. An approval consists of an organisation's update and the status statement that accredits it. The
// two must take effect atomically. "Approvals" in DESIGN.md gives the reason for each step.

// sendApproval proposes an approval as an entry of its own. The caller must have taken one of the slots that limit the batches in
// flight. The slot is released once the entry's outcome is known. No other write is proposed until sendApproval returns.
func (p *proposer) sendApproval(pr proposal) {
	if !p.awaitOtherBatches() {
		<-p.slots
		pr.outcome <- outcome{err: lifecycle.ErrClosing}
		return
	}

	// Increment p.approvals before approvalEntry checks the term. While the counter is positive, this node requests no votes. It
	// therefore cannot be re-elected, and Raft cannot append the entry in a later term.
	p.approvals.Add(1)
	entry, refusal := p.approvalEntry(pr)
	if entry == nil {
		p.approvals.Add(-1)
		<-p.slots
		pr.outcome <- refusal
		return
	}

	p.batches.Add(1)
	p.commands.Add(uint64(len(entry.proposals)))
	entry.future = p.raft.Apply(entry.data, p.cfg.ProposeTimeout)
	p.inFlight.Go(func() {
		defer p.approvals.Add(-1)
		p.finish([]*proposedEntry{entry})
	})
}

// awaitOtherBatches waits until the caller's slot is the only one in use. It returns false if the proposer closes first.
func (p *proposer) awaitOtherBatches() bool {
	for len(p.slots) > 1 {
		select {
		case <-p.finished:
		case <-p.closing:
			return false
		}
	}
	return true
}

// approvalEntry validates an approval for the last time, and returns its Raft entry. If the approval must not be proposed, it
// returns nil and the outcome for the submitter.
func (p *proposer) approvalEntry(pr proposal) (*proposedEntry, outcome) {
	if term := p.leadership.Leading(); term == nil || term != pr.term {
		return nil, outcome{err: peerrpc.ErrNoLeader}
	}
	now, err := p.leadership.checkedTime()
	if err != nil {
		return nil, outcome{err: err}
	}

	commands, known, err := p.state.BuildApprovalCommands(pr.command.Approval(), now)
	if known != nil || err != nil {
		// The state has changed since the submitter validated the approval. Set PinChanged, which makes the submitter validate
		// the approval again. Do not reject the approval here: a deposed leader's state may be outdated, so the submitter
		// confirms this node's leadership before it reports a rejection.
		return nil, outcome{result: state.Result{PinChanged: true}}
	}

	// The status command succeeds only if the update does, so the submitter needs only the status command's result.
	update := proposal{command: commands[0], outcome: make(chan outcome, 1)}
	status := proposal{command: commands[1], outcome: pr.outcome}
	entries, err := encodeEntries(p.state, now, []proposal{update, status})
	if err != nil {
		return nil, outcome{err: err}
	}
	// There is only one entry, because a batch of two commands is smaller than minSplitBatch and is not split.
	return entries[0], outcome{}
}

// approvalInFlight reports whether an approval is between its last validation and its outcome.
func (p *proposer) approvalInFlight() bool { return p.approvals.Load() > 0 }
