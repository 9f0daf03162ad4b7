package accounts

import (
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file stores new invitations, and keeps two indexes of them: by folder, so that a folder is in at most one open
// invitation, and by the account of a list, so that a second run of the list issues nothing twice. Both are guarded by the
// lock rows.PrefixPlace. An entry counts only with its invitation, because a gate of 0.21.0 deletes only that.

// Folder is an existing folder at the upstream, which an invitation gives to whoever redeems it.
type Folder struct {
	Path   string   `json:"path"`
	Strand string   `json:"strand,omitzero"` // the id that its strand gets, unless the passport uses that id
	Class  []string `json:"class"`           // of its strand
}

func (f Folder) equal(other Folder) bool {
	return f.Path == other.Path && f.Strand == other.Strand && slices.Equal(f.Class, other.Class)
}

// Request asks for one invitation.
type Request struct {
	// Secret is the random part of the code. A request with the secret of an existing invitation gets that invitation again.
	Secret  string   `json:"secret"`
	Profile Profile  `json:"profile"`
	Folders []Folder `json:"folders,omitempty"`
}

// Code returns the code of the invitation at this provider.
func (r Request) Code(provider registry.ID) string {
	if len(r.Folders) == 0 {
		return r.Secret
	}
	return r.Secret + "@" + string(provider)
}

// matches reports whether an invitation is what r asks for. A customer's profile may have changed since its redemption.
func (r Request) matches(row InvitationRow) bool {
	return slices.EqualFunc(r.Folders, row.Folders, Folder.equal) && (r.Profile == row.Profile || row.By != "")
}

// hasFolders stands in place of the expiry time in the first row of an invitation with folders. A gate of 0.21.0 cannot decode
// it, and so fails the request, where it would otherwise admit the customer without the folders.
const hasFolders = "has folders"

// listedAccount is the latest invitation for an account of a list, and the last run of a list that had this account.
type listedAccount struct{ Hash, Run string }

func accountKey(label string) string { return rows.PrefixInvitedAccount + rows.Alias("account", label) }

// Issue stores an invitation. run identifies the run of a list, and is empty for a single invitation.
func (is *Invitations) Issue(t *rows.Txn, code string, r Request, valid time.Duration, run string) Invitation {
	now := is.Now()
	hash := hashOfCode(code)
	row := InvitationRow{Profile: r.Profile, Folders: r.Folders, Created: now.Unix(), Until: now.Add(valid).Unix()}

	if len(r.Folders) == 0 {
		t.Put(rows.PrefixInvitation+hash, row.Until)
	} else {
		row.Created = max(row.Created, rollback.ReadHistory(t).PurgeHoldStart()+1) // also within the second of a restore
		t.Put(rows.PrefixInvitation+hash, hasFolders)
	}
	t.Put(rows.PrefixInvitationInfo+hash, row)
	t.Put(rows.PrefixInvitationID+invitationID(hash), hash)

	for _, folder := range r.Folders {
		t.Put(rows.PrefixInvitedFolder+folder.Path, hash)
	}
	if run != "" {
		t.Put(accountKey(r.Profile.Label), listedAccount{hash, run})
	}
	return row.toAPI(hash, now)
}

// Repeated returns the invitation with this code, if an earlier call has issued it.
func (is *Invitations) Repeated(t *rows.Txn, code string, r Request) (_ Invitation, found bool, _ error) {
	hash := hashOfCode(code)
	row, found := readInvitation(t, hash)
	if found && !r.matches(row) {
		return Invitation{}, true, grant.Errorf(vault.Conflict, "another invitation has this secret: generate one for each")
	}
	return row.toAPI(hash, is.Now()), found, nil
}

// OfAccount returns the open or redeemed invitation that an earlier run of a list has issued for the account of r, which is
// its label. It notes that this run has had the account.
func (is *Invitations) OfAccount(t *rows.Txn, r Request, run string) (_ Invitation, found bool, _ error) {
	last, row, found := is.latestOf(t, r.Profile.Label)
	if !found {
		return Invitation{}, false, nil
	}
	earlier := row.toAPI(last.Hash, is.Now())

	switch {
	case last.Run == run:
		return earlier, true, grant.Errorf(vault.Conflict, "the account is repeated from an earlier row: remove this row, "+
			"or cancel the invitation %s and put the account's rows next to each other", earlier.ID)
	case !r.matches(row) && row.By != "":
		return earlier, true, grant.Errorf(vault.Conflict, "the customer %s has redeemed this account's invitation, "+
			`which had other folders: assign further ones with "dcann gate place add"`, row.By)
	case !r.matches(row):
		return earlier, true, grant.Errorf(vault.Conflict, "the account has the invitation %s, with other folders or another plan: "+
			`to replace it, run "dcann gate invitation cancel" first`, earlier.ID)
	}

	t.Put(accountKey(r.Profile.Label), listedAccount{last.Hash, run})
	return earlier, true, nil
}

// HasAccount reports whether OfAccount would find an invitation. It only reads.
func (is *Invitations) HasAccount(t *rows.Txn, label string) bool {
	_, _, found := is.latestOf(t, label)
	return found
}

// latestOf returns an account's latest invitation, if that is open or redeemed.
func (is *Invitations) latestOf(t *rows.Txn, label string) (last listedAccount, row InvitationRow, found bool) {
	if !t.Get(accountKey(label), &last) {
		return last, row, false
	}
	row, found = readInvitation(t, last.Hash)
	return last, row, found && row.toAPI(last.Hash, is.Now()).Status != statusExpired
}

// CheckUninvited fails if an open invitation has this folder, one of its parents, or a folder inside it.
func (is *Invitations) CheckUninvited(t *rows.Txn, folder string) error {
	for above := range rows.PathsIn(folder + "/") {
		if err := is.checkEntry(t, folder, above); err != nil {
			return err
		}
	}

	for after := ""; ; {
		inside := rows.Scan[rows.Raw](t, rows.PrefixInvitedFolder+folder+"/", after, 1)
		if len(inside) == 0 {
			return nil
		}
		after = inside[0].Key
		if err := is.checkEntry(t, folder, folder+"/"+after); err != nil {
			return err
		}
	}
}

// checkEntry refuses folder if an open invitation has the overlapping folder other.
func (is *Invitations) checkEntry(t *rows.Txn, folder, other string) error {
	var hash string
	if !t.Get(rows.PrefixInvitedFolder+other, &hash) {
		return nil
	}
	row, found := readInvitation(t, hash)
	i := row.toAPI(hash, is.Now())
	if !found || i.Status != statusOpen {
		return nil
	}

	relation := "is already"
	if other != folder {
		relation = "overlaps with " + other + ", which is"
	}
	return grant.Errorf(vault.Conflict, `the folder %s %s in the invitation %s for %q: choose another folder, `+
		`or run "dcann gate invitation cancel %[3]s"`, folder, relation, i.ID, i.Label)
}

// unindexFolders removes an invitation from the index of folders, whose keys may name its customer.
func unindexFolders(t *rows.Txn, hash string, row InvitationRow) {
	for _, folder := range row.Folders {
		var current string
		if t.Get(rows.PrefixInvitedFolder+folder.Path, &current) && current == hash {
			t.Delete(rows.PrefixInvitedFolder + folder.Path)
		}
	}
}

// unindex removes an invitation from both indexes.
func unindex(t *rows.Txn, hash string) {
	var row InvitationRow
	value, found := t.Bytes(rows.PrefixInvitationInfo + hash)
	if !found || rows.DecodeRow("", value, &row) != nil { // a damaged invitation must still be dropped
		return
	}

	t.Lock(rows.PrefixPlace)
	unindexFolders(t, hash, row)
	var last listedAccount
	if t.Get(accountKey(row.Profile.Label), &last) && last.Hash == hash {
		t.Delete(accountKey(row.Profile.Label))
	}
}
