package state

import (
	"encoding/json/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file checks an approval: an organisation's update, together with the status statement that accredits it.
//
// An approval is not a command type, so it needs no cluster version. It becomes two ordinary commands in one Raft entry.
// ApplyBatch validates each command separately, so the leader must know in advance that both will be accepted. See "Approvals" in
// DESIGN.md and in node/cluster/DESIGN.md.

// ApprovalCommandType is the command type of an approval. It is used only to call ParseSigned, and to forward the approval from a
// follower to the leader. It never appears in a Raft entry.
const ApprovalCommandType CommandType = 255

// Approval is an organisation's update operation, paired with the "active" status statement that accredits it. Only ParseSigned
// creates an Approval.
type Approval struct {
	update *registry.Operation
	status *registry.StatusStatement
}

// Message implements registry.Signed. It returns the status statement's message.
func (a *Approval) Message() jws.Message { return a.status.Message() }

// Bytes implements registry.Signed. It returns a wire.Approval as JSON.
func (a *Approval) Bytes() []byte {
	// Encoding cannot fail, because both strings are ASCII.
	text, _ := wire.Encode(wire.Approval{Operation: string(a.update.Bytes()), Status: string(a.status.Bytes())})
	return text
}

// parseApproval parses a wire.Approval. The error's kind is TooLarge or Invalid.
func parseApproval(raw []byte) (registry.Signed, error) {
	var body wire.Approval
	if err := json.Unmarshal(raw, &body, json.RejectUnknownMembers(true)); err != nil {
		return nil, registry.Errorf(registry.Invalid, `expected {"operation":"<SD-JWT>","status":"<JWS>"}`)
	}

	update, err := registry.ParseOperation(jws.Normalize([]byte(body.Operation)))
	if err != nil {
		return nil, registry.Errorf(registry.KindOf(err), "in the update: %v", err)
	}
	status, err := registry.ParseStatus(jws.Normalize([]byte(body.Status)))
	if err != nil {
		return nil, registry.Errorf(registry.KindOf(err), "in the status: %v", err)
	}

	switch {
	case update.Act != registry.Update || update.Record.Kind != registry.Organisation:
		return nil, registry.Errorf(registry.Invalid, "operation: expected an update of an organisation")
	case status.Status != registry.OrgActive:
		return nil, registry.Errorf(registry.Invalid, "status: it says %s: expected active", status.Status)
	case status.Sub != update.ID || status.Head != update.Name:
		return nil, registry.Errorf(registry.Invalid, "status: it approves another operation: expected the sub %s and the head %s",
			update.ID, update.Name)
	}
	return &Approval{update: update, status: status}, nil
}

// Approval returns the approval if c is a placeholder for one, and otherwise nil. Do not propose a placeholder: propose the
// commands from Store.BuildApprovalCommands instead.
func (c *Command) Approval() *Approval {
	a, _ := c.object.(*Approval)
	return a
}

// checkApproval implements ValidateAndBuildProposal for an approval. The proposal's command is only a placeholder. Other writes
// may be applied before the approval is proposed, so BuildApprovalCommands must validate it again at that time.
func (s *Store) checkApproval(a *Approval, now registry.Millis) (Proposal, *Result, error) {
	_, known, err := s.BuildApprovalCommands(a, now)
	if err != nil || known != nil {
		return Proposal{}, known, err
	}
	return Proposal{Command{Type: TickCommand, object: a}}, nil, nil
}

// BuildApprovalCommands validates an approval. It returns exactly one of three things:
//   - the approval's two commands;
//   - if the approval is a duplicate, the original result of its status statement;
//   - an error like those of ValidateAndBuildProposal.
//
// The caller must put both commands in one batch, with Batch.Time set to the "now" argument. The caller must also ensure that no
// operation, status or policy is applied between this call and that batch. ApplyBatch then accepts both commands.
func (s *Store) BuildApprovalCommands(a *Approval, now registry.Millis) ([]Command, *Result, error) {
	cur := s.visible.Load()
	if cur.policy == nil {
		return nil, nil, noPolicy()
	}
	if err := checkAdditions(additions, a.update, cur.counters.ClusterVersion); err != nil {
		return nil, nil, err
	}

	snap := s.snapshot()
	defer snap.close()
	trial := s.newDryRun(cur, snap, now)
	defer trial.w.db.close()
	in := trial.inputs()
	in.proposing = true

	// Validate the status against the state after the update. If the update is a duplicate, the current state already includes
	// it.
	out, err := validateOperation(in, a.update)
	if _, err := trial.applyOutcome(out, err); err != nil {
		return nil, nil, err
	}

	out, err = validateStatus(in, a.status)
	known, err := cur.withIndex(in, out.known, err)
	if err != nil || known != nil {
		return nil, known, err
	}

	return []Command{
		{Type: OperationCommand, Bytes: a.update.Bytes(), object: a.update},
		{Type: StatusCommand, Bytes: a.status.Bytes(), object: a.status},
	}, nil, nil
}

// newDryRun returns an applier that tries out an organisation's operation, as if a Raft entry with the given time contained it.
// The applier shares nothing with ApplyBatch, and its writes stay in memory.
func (s *Store) newDryRun(cur *visibleState, snap snapshot, now registry.Millis) *applier {
	return &applier{
		Store:   &Store{counters: cur.counters},
		w:       &writer{db: &bloomReader{db: snap.Snapshot}, scan: snap.Snapshot, rows: make(map[byte]map[string]*overlayRow)},
		pending: *cur,
		batch:   &Batch{Time: now},
		now:     cur.times(now).now,
	}
}
