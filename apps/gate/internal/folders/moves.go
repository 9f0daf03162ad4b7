package folders

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// MoveService records the state of a strand's move between vaults (apps/FORMAT.md, "Moving a strand"). The state is in the row of
// the strand's folder. The holder's wallet drives the move: the gate contacts no other gate, and a move never times out.
//
// The wallet requests a folder from the new vault, and names the source (From) and the space needed (Room). It tells the old
// vault the destination (To), and freezes the old folder, which then refuses writes. After copying the files, the wallet tells
// the new vault that the copy is complete. Cancel clears To and unfreezes the folder.
type MoveService struct {
	Store        rows.Store
	Limits       accounts.Limits
	MaxFileBytes int64
	Now          func() time.Time
	Upstream     bool // true if the gate has an upstream. Such a gate does not count files and bytes.
	Folders      files.UpstreamFolders
}

// checkEnd validates the source or the destination of a move. The first argument is the JSON member's name, for error messages.
func checkEnd(member string, e vault.End) error {
	if _, err := registry.ParseID(string(e.Provider)); err != nil || !registry.ValidPath(e.Path) {
		return grant.Errorf(vault.Invalid, "the field '%s' is invalid: "+
			"expected a provider's identifier and the path of a folder at that provider",
			member)
	}
	return nil
}

// ValidateMoveRequest rejects a request that combines several steps of a move, or lacks a field that its step needs.
func ValidateMoveRequest(r vault.PlaceRequest) error {
	var none vault.End
	steps := 0
	for _, given := range []bool{r.Disclosure != "", r.From != none, r.To != none, r.Cancel, r.Arrived} {
		if given {
			steps++
		}
	}

	needsPath := r.To != none || r.Cancel || r.Arrived
	switch {
	case steps > 1:
		return grant.Errorf(vault.Invalid, "the request may set only one of the fields 'disclosure', 'from', 'to', "+
			"'cancel' and 'arrived'")
	case r.Freeze && r.To == none, r.Room != vault.Room{} && r.From == none:
		return grant.Errorf(vault.Invalid, "in a request to move a strand, the field 'freeze' needs 'to', "+
			"and the field 'room' needs 'from'")
	case needsPath != registry.ValidPath(r.Path):
		return grant.Errorf(vault.Invalid, "in a request to move a strand, the field 'path' is required with 'to', "+
			"'cancel' or 'arrived', and not allowed otherwise")
	case min(r.Room.Files, r.Room.Bytes, r.Room.Largest) < 0 || max(r.Room.Files, r.Room.Bytes) > 1<<60:
		return grant.Errorf(vault.Invalid, "the field 'room', the space that a move needs, must have numbers from 0 to 2^60")
	case r.From != none:
		return checkEnd("from", r.From)
	case r.To != none:
		return checkEnd("to", r.To)
	}
	return nil
}

// applyRequest applies a holder's create-folder request to p, and stores p. If r.From is set, the folder becomes the destination
// of a move, provided that the holder's quota has room. Any such request unfreezes the folder, because the holder is about to
// write to it.
func (ms *MoveService) applyRequest(t *rows.Txn, p *rows.Folder, r vault.PlaceRequest) error {
	if r.From != (vault.End{}) {
		if err := ms.checkRoom(t, *p, r.Room); err != nil {
			return err
		}

		// If the folder has files that did not come from this move's source, they may be the only copies. Mark the folder as
		// used, so that the gate does not remove it automatically.
		hadOtherSource := p.From != nil && *p.From != r.From
		hasOwnFiles := p.From == nil && p.Usage.Files > 0
		if hadOtherSource || hasOwnFiles {
			p.Used = true
		}

		p.From = &r.From
		p.To = nil
		p.Arrived = false
	}

	p.Frozen = false
	t.Put(rows.PrefixStrandFolder+p.Path, p)
	return nil
}

// checkRoom checks that a folder can grow to the requested size. It reserves nothing.
func (ms *MoveService) checkRoom(t *rows.Txn, p rows.Folder, room vault.Room) error {
	if room.Largest > ms.MaxFileBytes {
		return grant.Errorf(vault.TooLarge, "a file may have at most %d bytes here, but the move includes one of %d",
			ms.MaxFileBytes, room.Largest)
	}
	if ms.Upstream {
		return nil
	}

	growth := rows.Usage{Files: room.Files - p.Usage.Files, Bytes: room.Bytes - p.Usage.Bytes}
	err := accounts.QuotaOf(t, ms.Limits, p.Holder, ms.Now()).CheckRoomFor(t, t.Account(p.Holder), growth)
	if refusal, ok := errors.AsType[*grant.Error](err); ok {
		refusal.Detail = fmt.Sprintf("the move needs room for %d files with %d bytes: %v", room.Files, room.Bytes, err)
	}
	return err
}

// ApplyMoveStep applies one step of a move to an existing folder. It holds the holder's lock. Every write takes the same lock to
// commit, so no write can be acknowledged after the folder is frozen.
func (ms *MoveService) ApplyMoveStep(ctx context.Context, holder *lookups.ResolvedRecord, strandID string, r vault.PlaceRequest) (vault.Place, error) {
	if err := ms.allow(ctx, holder.ID, strandID, r); err != nil {
		return vault.Place{}, err
	}

	var p rows.Folder
	err := ms.Store.Update(ctx, holder.ID, func(t *rows.Txn) error {
		var ok bool
		p, ok = t.FolderOf(holder.ID, r.Path)
		if !ok || p.ID != strandID {
			return rows.ErrNotYourFolder
		}

		switch {
		case r.Arrived:
			p.Arrived = p.From != nil
		case r.Cancel:
			p.To = nil
			p.Frozen = false
		default:
			p.To = &r.To
			p.Frozen = r.Freeze
		}
		t.Put(rows.PrefixStrandFolder+p.Path, p)
		return nil
	})
	return holderView(&p, holder.Party), err
}

// The method allow checks a step that would start a move or freeze the source folder. It rejects such a step if the upstream has
// failed the gate's test. Steps that unfreeze a folder or end a move are always allowed.
func (ms *MoveService) allow(ctx context.Context, holder registry.ID, id string, r vault.PlaceRequest) error {
	var none vault.End
	if !ms.Upstream || r.From == none && r.To == none {
		return nil
	}

	var folder rows.Folder
	err := ms.Store.View(ctx, func(t *rows.Txn) error {
		for _, p := range t.FoldersOf(holder) {
			if p.ID == id && p.Deleted == "" {
				folder = p
			}
		}
		return nil
	})
	unfreezes := r.To != none && !r.Freeze && folder.Frozen
	if err != nil || unfreezes {
		return err
	}
	return ms.Folders.CheckMoveAllowed(ctx, folder.Path)
}

// RemoveCopiedFiles deletes files that the holder's wallet has copied to another vault, and returns their names. It works even if
// the folder is frozen. Without an upstream it deletes nothing, since the files go into the trash with their folder.
func (ms *MoveService) RemoveCopiedFiles(ctx context.Context, holder registry.ID, strandID string, r vault.CopiedFiles) ([]string, error) {
	if len(r.Names) > vault.MaxCopied {
		return nil, grant.Errorf(vault.Invalid, "the field 'names' may have at most %d names", vault.MaxCopied)
	}

	var p rows.Folder
	if _, err := ms.Store.Read(ctx, rows.PrefixStrandFolder+r.Path, &p); err != nil {
		return nil, err
	}
	if !p.BelongsTo(holder) || p.ID != strandID {
		return nil, rows.ErrNotYourFolder
	}
	if !ms.Upstream {
		return nil, nil
	}

	if err := ms.Folders.CheckDeletionAllowed(ctx, p); err != nil {
		return nil, err
	}
	return r.Names, ms.Folders.RemoveCopiedFiles(ctx, p, r.Names)
}

// CheckWritable returns an error if a target's folder does not exist or is frozen.
func (ms *MoveService) CheckWritable(ctx context.Context, target rows.FileLocation) error {
	return ms.Store.View(ctx, func(t *rows.Txn) error { return t.CheckWritable(target) })
}

// holderView returns the holder's view of a folder. The folder is ready once the holder's registry record lists its strand.
func holderView(p *rows.Folder, holder grant.Party) vault.Place {
	state := vault.Waiting
	if holder.Record == nil {
		state = vault.Unknown
	} else if p.FindRegisteredStrand(holder.Record) != nil {
		state = vault.Ready
	}

	shown := vault.Place{ID: p.ID, Path: p.Path, State: state, Arrived: p.Arrived, Frozen: p.Frozen, Used: p.Used}
	if p.From != nil {
		shown.From = *p.From
	}
	if p.To != nil {
		shown.To = *p.To
	}
	return shown
}
