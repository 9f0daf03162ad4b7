package restore

import (
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

// Some commands can be proved only by a checkpoint. This file omits such a command if no checkpoint covers it.
//
// Commands are omitted only after all files have passed their checks, because after an omission the state no longer matches the
// hashes in the files. The restore rolls the state back, and applies the entries again without those commands. The state's
// ordinary validation then rejects the writes that depend on the omitted ones. The result depends only on the files, so all
// voters reach the same state.

// maxListedRecords limits the length of Result.OmittedRecords.
const maxListedRecords = 1000

// omitter reapplies the recorded entries without their unproved commands.
type omitter struct {
	*replayer
	group []editedEntry
	bytes int // total size of the queued entries
}

// editedEntry is a recorded entry in which some commands may have been replaced by tick commands. The ticks keep the other
// commands at their positions in the batch. This matters because a command's salt is derived from its position.
type editedEntry struct {
	tapedEntry
	original *state.Batch
	omitted  []bool // for each command, whether it was omitted as unproved
}

// omitUnproved replaces the restored state with one that lacks the unproved commands.
func (r *replayer) omitUnproved(ctx context.Context) error {
	r.restore.Say("no checkpoint covers some writes that depend on the root zone, so the last entries are applied again without them")
	if err := r.entries.tape.rewind(); err != nil {
		return diskError(err)
	}

	o := omitter{replayer: r}
	for taped, err := range r.entries.tape.entries() {
		if err != nil {
			return diskError(err)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := o.add(taped); err != nil {
			return err
		}
	}
	if err := o.flush(); err != nil {
		return err
	}

	if r.result.OmittedWrites > 0 {
		r.warn("writes that are left out: %d. They are listed above, and their senders must repeat them. "+
			"To keep them, if nobody else could write the files, reset the node and restore again with --unverified", r.result.OmittedWrites)
	}
	return nil
}

func (o *omitter) add(taped tapedEntry) (err error) {
	e := editedEntry{tapedEntry: taped}
	if !taped.Entry.Configuration {
		if e.original, err = state.DecodeBatch(taped.Entry.Data); err != nil {
			return err
		}
		if err := o.edit(&e); err != nil {
			return err
		}
	}

	o.group = append(o.group, e)
	o.bytes += len(e.Entry.Data)
	if o.bytes < groupBytes {
		return nil
	}
	return o.flush()
}

// The method edit removes the unproved commands from an entry. After the first omission, it also removes the commands that the
// original registry rejected, because the restored state might accept them.
func (o *omitter) edit(e *editedEntry) (err error) {
	edited := *e.original
	edited.Commands = slices.Clone(edited.Commands)
	e.omitted = make([]bool, len(edited.Commands))

	for i, c := range e.original.Commands {
		changed := e.Outcomes[i].Changed
		e.omitted[i] = changed && needsCheckpoint(c.Type) && commandPosition{e.Entry.Index, i}.isAfter(o.entries.evidence.proved)
		if e.omitted[i] && o.store.SharedPrefix == nil {
			if err := o.diverge(e.Entry.Index); err != nil {
				return err
			}
		}
		if e.omitted[i] || !changed && o.store.SharedPrefix != nil {
			edited.Commands[i] = state.TickProposal().Command()
		}
	}

	if o.store.SharedPrefix != nil {
		e.Entry.Data, err = edited.Encode()
	}
	return err
}

// diverge records that the restored history differs from the original, starting at the given Raft index. From there on, the log's
// entries have different positions than in the original. The prefix that the old and new timelines share must end there.
func (o *omitter) diverge(index uint64) error {
	if err := o.flush(); err != nil {
		return err
	}

	// The prefix that both timelines share always includes the last checkpoint. NextLogPosition may be too low for that: the
	// checkpoint's seal may be in the same Raft entry as the omitted command, and that entry is not applied yet.
	position := max(o.store.NextLogPosition(), uint64(o.entries.evidence.lastCheckpoint().Size))
	o.store.SharedPrefix = &fsm.HistoryPrefix{Position: position, Index: index - 1}
	return nil
}

// flush applies the queued entries, and reports each write that the original registry accepted but the restored state lacks.
func (o *omitter) flush() error {
	var entries []state.Entry
	for _, e := range o.group {
		entries = append(entries, e.Entry)
	}
	results, err := applyEntries(o.store, entries)
	if err != nil {
		return err
	}

	for n, e := range o.group {
		for i, result := range results[n] {
			was := e.Outcomes[i]
			switch {
			case result.BadSignature && (commandPosition{e.Entry.Index, i}).isAfter(o.entries.evidence.proved):
				return fmt.Errorf("the signature in Raft entry %d is valid only under a key that nothing proves: the files are forged",
					e.Entry.Index)
			case !was.Changed || was.Partial: // the original registry did not acknowledge this command as a write
			case e.omitted[i] && e.original.Commands[i].Type == state.ZoneCommand:
				o.report(e, i, "no checkpoint covers it; the leader repeats it by itself")
			case e.omitted[i]:
				o.report(e, i, "no checkpoint covers it")
			case result.Err != nil:
				o.report(e, i, "it depends on a write that is left out")
			}
		}
	}

	o.group = nil
	o.bytes = 0
	return nil
}

func (o *omitter) report(e editedEntry, command int, why string) {
	what := e.original.Commands[command].Type.String()
	if id := e.Outcomes[command].Record; id != "" {
		what += " for " + string(id)
		if listed := o.result.OmittedRecords; len(listed) < maxListedRecords && !slices.Contains(listed, id) {
			o.result.OmittedRecords = append(listed, id)
		}
	}

	o.result.OmittedWrites++
	o.restore.Say("left out: %s, of %s: %s", what, wire.Time(e.original.Time), why)
}
