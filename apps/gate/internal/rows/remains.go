package rows

import "github.com/dcann/dcann/registry"

// Remains says why the upstream may still have files in the folder of a deleted place. Its row outlasts the place's, so that an
// erasure finds the folder, and so that no other passport gets it.
type Remains bool

// The causes of remains.
const (
	LeftByMove     Remains = false // a move has deleted only the files that it has copied
	FailedDeletion Remains = true  // the gate has deleted the folder, but cannot rely on the upstream
)

func remainsKey(alias, folder string) string { return PrefixRemains + alias + "/" + folder }

// RemainsOf returns a passport's remains, with their folders as keys.
func (t *Txn) RemainsOf(passport registry.ID) []KeyValue[Remains] {
	return Scan[Remains](t, remainsKey(PassportAlias(passport), ""), "", NoLimit)
}

// PutRemains records that a folder may still have files of a passport.
func (t *Txn) PutRemains(passport registry.ID, folder string, cause Remains) {
	t.Put(remainsKey(PassportAlias(passport), folder), cause)
	t.Put(PrefixReserved+folder, PassportAlias(passport))
}

// ForgetRemains undoes PutRemains.
func (t *Txn) ForgetRemains(passport registry.ID, folder string) {
	alias := PassportAlias(passport)
	t.Delete(remainsKey(alias, folder))

	var reservedFor string
	if t.Get(PrefixReserved+folder, &reservedFor) && reservedFor == alias {
		t.Delete(PrefixReserved + folder)
	}
}

// IsLeftByMove reports whether a move has ended a place.
func (t *Txn) IsLeftByMove(p Place) bool {
	var cause Remains
	return t.Get(remainsKey(PassportAlias(p.Holder), t.Folder(p.Path)), &cause) && cause == LeftByMove
}

// RemainsIn returns the passport's alias and the folder of any remains that are in this folder, or that contain it. A
// reservation counts only with its row under PrefixRemains, because a gate of 0.21.0 deletes only that row.
func (t *Txn) RemainsIn(folder string) (alias, found string) {
	var candidates []string
	for above := range PathsIn(folder + "/") {
		candidates = append(candidates, above)
	}
	for _, e := range Scan[Raw](t, PrefixReserved+folder+"/", "", PageSize) {
		candidates = append(candidates, folder+"/"+e.Key)
	}

	for _, candidate := range candidates {
		if t.Get(PrefixReserved+candidate, &alias) && t.Get(remainsKey(alias, candidate), new(Raw)) {
			return alias, candidate
		}
	}
	return "", ""
}

// RemainsAsPlaces returns a passport's remains as places whose paths are their folders. It omits a folder that a place uses.
func (t *Txn) RemainsAsPlaces(passport registry.ID) (all []Place) {
	for _, e := range t.RemainsOf(passport) {
		if !t.FolderInUse(e.Key) {
			all = append(all, Place{Holder: passport, Path: e.Key})
		}
	}
	return all
}
