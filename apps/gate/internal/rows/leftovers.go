package rows

import "github.com/dcann/dcann/registry"

// LeftoverFilesReason is the value of a PrefixLeftovers row. It records why the upstream may still hold files of a deleted
// folder. The row outlives the Folder row, so that an erasure can find the upstream folder, and so that no other passport is
// assigned that folder.
type LeftoverFilesReason bool

// The reasons why files may be left at the upstream.
const (
	LeftByMove     LeftoverFilesReason = false // a move deleted only the files that it had copied
	FailedDeletion LeftoverFilesReason = true  // the gate deleted the folder, but cannot be sure that the upstream removed everything
)

func leftoversKey(alias, folder string) string { return PrefixLeftovers + alias + "/" + folder }

// LeftoverFoldersOf returns a passport's PrefixLeftovers rows, keyed by upstream folder.
func (t *Txn) LeftoverFoldersOf(passport registry.ID) []KeyValue[LeftoverFilesReason] {
	return Scan[LeftoverFilesReason](t, leftoversKey(PassportAlias(passport), ""), "", NoRowLimit)
}

// RecordLeftoverFolder records that an upstream folder may still contain a passport's files.
func (t *Txn) RecordLeftoverFolder(passport registry.ID, folder string, cause LeftoverFilesReason) {
	t.Put(leftoversKey(PassportAlias(passport), folder), cause)
	t.Put(PrefixReserved+folder, PassportAlias(passport))
}

// ForgetLeftoverFolder removes the rows that RecordLeftoverFolder wrote.
func (t *Txn) ForgetLeftoverFolder(passport registry.ID, folder string) {
	alias := PassportAlias(passport)
	t.Delete(leftoversKey(alias, folder))

	var reservedFor string
	if t.Get(PrefixReserved+folder, &reservedFor) && reservedFor == alias {
		t.Delete(PrefixReserved + folder)
	}
}

// HasLeftoverFilesFromMove reports whether files may remain at the upstream because the folder's strand moved to another vault.
func (t *Txn) HasLeftoverFilesFromMove(folder Folder) bool {
	var cause LeftoverFilesReason
	return t.Get(leftoversKey(PassportAlias(folder.Holder), t.UpstreamFolderName(folder.Path)), &cause) && cause == LeftByMove
}

// FindOverlappingLeftoverFolder looks for leftovers in this upstream folder, its parents or its subfolders. For the first match,
// it returns the owner's passport alias and the folder.
//
// It ignores a PrefixReserved row without a matching PrefixLeftovers row. Release 0.21.0 leaves such rows behind when it deletes
// leftovers.
func (t *Txn) FindOverlappingLeftoverFolder(folder string) (ownerAlias, leftoverFolder string) {
	var candidates []string
	for above := range CandidateFolderPaths(folder + "/") {
		candidates = append(candidates, above)
	}
	for _, e := range Scan[RawValue](t, PrefixReserved+folder+"/", "", PageSize) {
		candidates = append(candidates, folder+"/"+e.Key)
	}

	for _, candidate := range candidates {
		if t.Get(PrefixReserved+candidate, &ownerAlias) && t.Get(leftoversKey(ownerAlias, candidate), new(RawValue)) {
			return ownerAlias, candidate
		}
	}
	return "", ""
}

// UnusedLeftoverFolders returns a Folder for each of a passport's PrefixLeftovers rows, with the upstream folder as its path. It
// omits upstream folders that are in use again.
func (t *Txn) UnusedLeftoverFolders(passport registry.ID) (folders []Folder) {
	for _, e := range t.LeftoverFoldersOf(passport) {
		if !t.IsUpstreamFolderInUse(e.Key) {
			folders = append(folders, Folder{Holder: passport, Path: e.Key})
		}
	}
	return folders
}
