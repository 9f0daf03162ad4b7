package folders

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file holds the provider's operations on customers' folders: list, add and remove.
//
// At an upstream, a folder's path is normally also its location on that server. Some locations, such as "anna@example.org", are
// not valid paths. Such a folder gets a random path, which the gate maps to the location.

// FolderInfo is the provider's view of a customer's folder.
type FolderInfo struct {
	Passport registry.ID `json:"passport"`
	ID       string      `json:"id"`
	Path     string      `json:"path"`
	Folder   string      `json:"folder,omitzero"` // the location at the upstream, if it differs from Path
	Files    int64       `json:"files"`
	Bytes    int64       `json:"bytes"`
	Created  time.Time   `json:"created"`
	Deleted  bool        `json:"deleted,omitzero"` // the folder is in the trash
	Blocked  bool        `json:"blocked,omitzero"`

	// Uncounted is true at a gate with an upstream. Files and Bytes are then unknown.
	Uncounted bool `json:"uncounted,omitzero"`
}

// Assignment is the result of assigning a folder to a customer.
type Assignment struct {
	Path, Folder string
	Warning      string // set if the folder may not exist at the upstream
}

// FolderFilter selects folders. The zero value selects all.
type FolderFilter struct {
	Passport registry.ID

	// Gone selects the folders of passports that their registry proves to be deactivated or erased. With Gone set, the listing
	// must resolve each passport, and fails if one cannot be verified. A gate never deletes such folders by itself.
	Gone bool
}

// EachFolder calls fn for each folder that the filter selects, ordered by passport.
func (ps *Service) EachFolder(ctx context.Context, filter FolderFilter, fn func(FolderInfo) error) error {
	prefix := rows.PrefixHolderFolder
	if filter.Passport != "" {
		prefix += string(filter.Passport) + "/"
	}

	var unproved error
	err := rows.ForEachRow(ctx, ps.Store, prefix, func(key string, _ rows.RawValue) error {
		// The row's full key is rows.PrefixHolderFolder + passport + "/" + path.
		_, path, _ := strings.Cut((prefix + key)[len(rows.PrefixHolderFolder):], "/")
		var p rows.Folder
		var a rows.Account
		var folder string
		err := ps.Store.View(ctx, func(t *rows.Txn) error {
			if t.Get(rows.PrefixStrandFolder+path, &p) {
				a = t.Account(p.Holder)
			}
			if mapped := t.UpstreamFolderName(path); mapped != path {
				folder = mapped
			}
			return nil
		})
		if err != nil || p.Holder == "" {
			return err
		}

		if filter.Gone {
			holder := ps.Lookups.LookUp(ctx, p.Holder)
			if holder.Unproved != nil {
				unproved = holder.Unproved
			}
			if !holder.IsAbsentOrClosed() {
				return nil
			}
		}

		return fn(FolderInfo{Passport: p.Holder, ID: p.ID, Path: p.Path, Folder: folder, Files: p.Usage.Files,
			Bytes: p.Usage.Bytes, Created: time.Unix(p.Created, 0).UTC(), Deleted: p.Deleted != "", Blocked: a.Blocked,
			Uncounted: ps.Moves.Upstream})
	})

	if err == nil && unproved != nil {
		return grant.Errorf(grant.ReasonOf(unproved),
			"the list may be incomplete, because a passport could not be looked up: %v", unproved)
	}
	return err
}

// RequireActivePassportOrFolderOwner returns an error unless the registry proves that the passport is active, or the passport
// already has the folder. The second case exists because, after a restore, an erasure may need the provider to confirm who owns a
// folder. That must work even if the owner's passport is deactivated or erased.
func (ps *Service) RequireActivePassportOrFolderOwner(ctx context.Context, passport registry.ID, folder string) error {
	if _, err := registry.ParseID(string(passport)); err != nil {
		return grant.Errorf(vault.Invalid, "passport: %v", err)
	}

	has, err := rows.Query(ctx, ps.Store, func(t *rows.Txn) bool { return hasFolder(t, passport, strings.Trim(folder, "/")) })
	if has || err != nil {
		return err
	}

	holder := ps.Lookups.LookUpFresh(ctx, passport)
	switch err := lookups.RequireProvedRecord(holder.Party); {
	case err != nil:
		return grant.Errorf(grant.ReasonOf(err), "no folder was assigned, because the passport cannot be verified: %v",
			ps.Lookups.AddRegistryErrorDetails(passport, err))
	case holder.Closed:
		return grant.Errorf(vault.NotFound, "no folder was assigned, because the passport %s is closed", passport)
	case holder.IsAbsentOrClosed():
		return grant.Errorf(vault.NotFound, "no folder was assigned, because the registry has no passport %s: check its spelling", passport)
	case holder.Record.Kind != registry.Passport:
		return grant.Errorf(vault.Invalid, "%s is an organisation: expected the customer's passport", passport)
	}
	return nil
}

// hasFolder reports whether a passport has exactly this folder, or a claim on it. Checking claims is not enough, because release
// 0.21.0 assigned folders without recording a claim.
func hasFolder(t *rows.Txn, passport registry.ID, folder string) bool {
	matches := func(p rows.Folder) bool { return p.Deleted == "" && t.UpstreamFolderName(p.Path) == folder }
	return t.ClaimOnFolder(passport, folder).IsInForce() || slices.ContainsFunc(t.FoldersOf(passport), matches)
}

const orUnassign = `, or undo a mistaken assignment with "dcann gate place remove --keep-files"`

// AssignFolder gives a passport a folder at a location that the provider chooses. It is idempotent.
func (ps *Service) AssignFolder(ctx context.Context, passport registry.ID, strandID, folderName string) (Assignment, error) {
	folderName = strings.Trim(folderName, "/")
	if err := cmp.Or(ValidateStrandID(strandID), checkFolder(folderName)); err != nil {
		return Assignment{}, err
	}

	var path string
	err := ps.Store.Update(ctx, passport, func(t *rows.Txn) (err error) {
		path, err = ps.assign(t, passport, strandID, folderName)
		return err
	})
	return Assignment{Path: path, Folder: folderName}, err
}

// assign is AssignFolder within a transaction that holds the passport's lock. It returns the folder's path at the gate.
func (ps *Service) assign(t *rows.Txn, passport registry.ID, id, folder string) (path string, _ error) {
	t.Lock(rows.PrefixStrandFolder) // this lock prevents two passports from getting overlapping folders concurrently
	for _, p := range t.FoldersOf(passport) {
		if p.ID != id || p.Deleted != "" {
			continue
		}
		if t.UpstreamFolderName(p.Path) != folder {
			return "", grant.Errorf(vault.Conflict, "the passport already has a folder with the id %s, at the path %s: "+
				"choose another id"+orUnassign, id, t.UpstreamFolderName(p.Path))
		}
		if files.IsFolderOwnerUncertain(t, t.ClaimOnFolder(passport, folder), p.Created) {
			return p.Path, ps.claim(t, passport, folder)
		}
		return p.Path, nil
	}

	if err := ps.checkFree(t, passport, folder); err != nil {
		return "", err
	}
	if err := ps.claim(t, passport, folder); err != nil {
		return "", err
	}
	t.ForgetLeftoverFolder(passport, folder)

	path = folder
	if !registry.ValidPath(folder) { // companies see the path, so it must not reveal the folder's name
		path = rows.MappedPathPrefix + rows.RandomName()
		t.Put(rows.PrefixUpstreamFolder+path, folder)
		t.Put(rows.PrefixFolderPath+folder, path)
	}
	return path, ps.add(t, t.Account(passport), rows.Folder{Holder: passport, ID: id, Path: path, Used: true})
}

// checkFree returns an error unless the folder can be assigned to the passport. The caller holds the lock rows.PrefixStrandFolder.
func (ps *Service) checkFree(t *rows.Txn, passport registry.ID, folder string) error {
	if alias, left := t.FindOverlappingLeftoverFolder(folder); left != "" && (left != folder || alias != rows.PassportAlias(passport)) {
		return grant.Errorf(vault.Conflict, "the folder %s may still have files of an earlier customer, whose alias in the server log is %s: "+
			`choose another path, or first finish "dcann gate customer erase" for that customer`, left, alias)
	}
	if t.IsUpstreamFolderInUse(folder) {
		return grant.Errorf(vault.Conflict, "the path %s overlaps with another strand's folder: choose another path"+orUnassign,
			folder)
	}
	return ps.Invitations.CheckFolderNotReserved(t, folder)
}

// The method claim writes to the revocation journal that an upstream folder belongs to a passport. It fails if the journal
// assigns the folder to another passport.
func (ps *Service) claim(t *rows.Txn, passport registry.ID, folder string) error {
	if !ps.Moves.Upstream {
		return nil
	}

	if err := checkUnclaimed(t, passport, folder); err != nil {
		return err
	}
	journal.RecordFolderClaim(t, t.ClaimOnFolder(passport, folder), rows.ClaimAssigned, ps.Now())
	return nil
}

// checkUnclaimed returns an error if the revocation journal assigns an overlapping folder to another passport.
func checkUnclaimed(t *rows.Txn, passport registry.ID, folder string) error {
	switch rival, found := t.ConflictingClaim(passport, folder); {
	case !found:
		return nil
	case rival.State == rows.ClaimAssigned:
		return grant.Errorf(vault.Conflict, "the path %s overlaps with a folder whose assignment a restore has lost, and that stays "+
			`reserved for the customer whose alias in the server log is %s: repeat "dcann gate place add" for that customer, `+
			`or release the folder with "dcann gate place remove --keep-files"`, folder, rival.Customer)
	default:
		return grant.Errorf(vault.Conflict, "the path %s overlaps with a folder that may still have files of an earlier customer, "+
			`whose alias in the server log is %s: choose another path, or first finish "dcann gate customer erase" for that customer`+
			orUnassign, folder, rival.Customer)
	}
}

func checkFolder(folder string) error {
	first, _, _ := strings.Cut(folder, "/")
	validName := vault.CheckStoredName(folder) == nil
	usable := registry.ValidPath(folder) || upstream.CheckPath(folder) == nil

	switch {
	case strings.Count(folder, "/") > 3 || !validName || !usable:
		return grant.Errorf(vault.Invalid, "path %.80q: expected 1 to 4 folder names, such as accounts/4711", folder)
	case folder == rows.GeneratedPathPrefix || first+"/" == vault.PathReserved || first == ".well-known":
		return grant.Errorf(vault.Conflict, "the gate reserves the path %s: choose another", first)
	}
	return nil
}

// folderAt returns the folder with this path or upstream location, whichever holder owns it.
func (ps *Service) folderAt(ctx context.Context, path string) (p rows.Folder, _ error) {
	path = strings.Trim(path, "/")
	if _, err := ps.Store.Read(ctx, rows.PrefixFolderPath+path, &path); err != nil { // maps an upstream location to its path
		return p, err
	}

	found, err := ps.Store.Read(ctx, rows.PrefixStrandFolder+path, &p)
	if err == nil && !found {
		err = grant.Errorf(vault.NotFound, `there is no folder at %.80q: "dcann gate place list" shows the paths`, path)
	}
	return p, err
}

// RemoveByPath removes the folder with this path or upstream location, together with its files.
func (ps *Service) RemoveByPath(ctx context.Context, folderPath string) error {
	p, err := ps.folderAt(ctx, folderPath)
	if err != nil {
		return err
	}

	err = ps.remove(ctx, p, journal.DeletedByProvider)
	if errors.Is(err, grants.ErrUndecided) {
		return grant.Errorf(grant.CountryUnreachable, notRemoved+` or "dcann gate customer erase"`, err)
	}
	return err
}

const notRemoved = `the folder has live grants, and was not removed: %v. To stop all access now, use "dcann gate block"`

// UnassignByPath permanently unassigns a folder from its customer, and leaves the files at the upstream untouched. The folder is
// given by its path or upstream location. No row is left in the trash: such a row would reserve the folder, and erasing the
// passport would then delete the files.
//
// UnassignByPath records a deletion and a purge in the revocation journal. Every release replays these entries without contacting
// the upstream.
func (ps *Service) UnassignByPath(ctx context.Context, folderPath string) error {
	p, err := ps.folderAt(ctx, folderPath)
	if errors.Is(err, vault.NotFound) {
		return ps.releaseClaims(ctx, strings.Trim(folderPath, "/"), err)
	}
	if err != nil {
		return err
	}

	err = ps.Store.View(ctx, func(t *rows.Txn) error {
		if t.HasLeftoverFilesFromMove(p) {
			return errLeftovers(t.UpstreamFolderName(p.Path))
		}
		return nil
	})
	if err != nil {
		return err
	}

	for done := false; !done; {
		done, err = ps.tryRemove(ctx, p, journal.DeletedByProvider)
		if errors.Is(err, grants.ErrUndecided) {
			return grant.Errorf(grant.CountryUnreachable, notRemoved, err)
		}
		if err != nil {
			return err
		}
	}

	// Purge the row directly. Bin.PurgeItem is not used, because it would wait for days after a restore with an incomplete journal.
	for done := false; !done; {
		err := ps.Store.Update(ctx, p.Holder, func(t *rows.Txn) error {
			var current rows.Folder
			if !t.Get(rows.PrefixStrandFolder+p.Path, &current) || current.Holder != p.Holder || current.Deleted == "" {
				return grant.Errorf(vault.Conflict, "the folder has changed meanwhile: run the command again")
			}

			journal.ReleaseFolderClaim(t, p.Holder, t.UpstreamFolderName(p.Path), ps.Now())
			done = ps.Trash.PurgeFolderBatch(t, current)
			if done {
				t.Delete(rows.PrefixTrash + string(p.Holder) + "/" + current.Deleted)
				journal.QueueEntryWithNextCounter(t, p.Holder, ps.Now(), journal.NewEntry(current, journal.EntryPurge, ""))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func errLeftovers(folder string) error {
	return grant.Errorf(vault.Conflict, "the holder has moved away, and %s may still have some of their files, which nobody else "+
		`may get: "dcann gate customer erase" deletes it. To keep those files, first move them at the upstream`, folder)
}

// releaseClaims does the work of UnassignByPath for an upstream folder that has no rows.Folder row, but may be reserved by a
// claim. If no claim reserves the folder, it returns the argument notFound.
func (ps *Service) releaseClaims(ctx context.Context, folder string, notFound error) error {
	return ps.Store.Update(ctx, rows.PrefixStrandFolder, func(t *rows.Txn) error {
		result := notFound
		for _, c := range t.FindOverlappingReservedClaims(folder) {
			if c.Folder != rows.UpstreamFolderAlias(folder) || checkFolder(folder) != nil {
				continue
			}
			if c.State == rows.ClaimLeftovers {
				return errLeftovers(folder)
			}
			journal.RecordFolderClaim(t, c, rows.ClaimReleased, ps.Now())
			result = nil
		}
		return result
	})
}
