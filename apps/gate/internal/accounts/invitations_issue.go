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

// This file stores new invitations, and maintains two indexes of them:
//   - The folder index ensures that a folder is in at most one open invitation.
//   - The account index maps each account label in a bulk list to its invitation, so that submitting the list again creates no
//     duplicates.
//
// The lock rows.PrefixStrandFolder guards both indexes. An index entry is valid only while its invitation exists, because a
// 0.21.0 gate leaves the entries behind when it deletes an invitation.

// InvitedFolder is an existing upstream folder that an invitation assigns to the customer who redeems it.
type InvitedFolder struct {
	Path string `json:"path"`
	// Strand is the ID for the new strand. It applies only if the passport has no strand with that ID yet.
	Strand string   `json:"strand,omitzero"`
	Class  []string `json:"class"` // the new strand's data classes
}

func (f InvitedFolder) equal(other InvitedFolder) bool {
	return f.Path == other.Path && f.Strand == other.Strand && slices.Equal(f.Class, other.Class)
}

// InvitationRequest describes one invitation to issue.
type InvitationRequest struct {
	// Secret is the random part of the code. Repeating a request with the same secret returns the existing invitation.
	Secret  string          `json:"secret"`
	Profile Profile         `json:"profile"`
	Folders []InvitedFolder `json:"folders,omitempty"`
}

// Code returns the invitation's code. If the invitation carries folders, the code also names the provider.
func (r InvitationRequest) Code(provider registry.ID) string {
	if len(r.Folders) == 0 {
		return r.Secret
	}
	return r.Secret + "@" + string(provider)
}

// The method matches reports whether a stored invitation has r's folders and profile. For a redeemed invitation, it ignores the
// profile, which may have changed since the redemption.
func (r InvitationRequest) matches(row InvitationRow) bool {
	return slices.EqualFunc(r.Folders, row.Folders, InvitedFolder.equal) && (r.Profile == row.Profile || row.By != "")
}

// hasFolders is the value of the rows.PrefixInvitation row for an invitation that carries folders. That row normally holds the
// expiry time. A 0.21.0 gate cannot decode hasFolders as a time, and so rejects the request. Without this value, such a gate
// would admit the customer and ignore the folders.
const hasFolders = "has folders"

// listedAccount is an entry in the account index. It holds the hash of the account's latest invitation, and the ID of the last
// bulk run that included the account.
type listedAccount struct{ Hash, Run string }

func accountKey(label string) string {
	return rows.PrefixInvitedAccount + rows.HashedAlias("account", label)
}

// Issue stores a new invitation. bulkRunID is a random ID that identifies one submission of a bulk invitation list. It is
// empty for a single invitation.
func (is *Invitations) Issue(t *rows.Txn, code string, r InvitationRequest, validFor time.Duration, bulkRunID string) Invitation {
	now := is.Now()
	hash := hashOfCode(code)
	row := InvitationRow{Profile: r.Profile, Folders: r.Folders, Created: now.Unix(), Until: now.Add(validFor).Unix()}

	if len(r.Folders) == 0 {
		t.Put(rows.PrefixInvitation+hash, row.Until)
	} else {
		// Redeem rejects an invitation that was created at or before a restore or rollback that missed a journal. Make sure that
		// the new invitation's creation time is after any such event.
		row.Created = max(row.Created, rollback.ReadLossHistory(t).TrashPurgeSuspendedSince()+1)
		t.Put(rows.PrefixInvitation+hash, hasFolders)
	}
	t.Put(rows.PrefixInvitationInfo+hash, row)
	t.Put(rows.PrefixInvitationID+invitationID(hash), hash)

	for _, folder := range r.Folders {
		t.Put(rows.PrefixInvitedFolder+folder.Path, hash)
	}
	if bulkRunID != "" {
		t.Put(accountKey(r.Profile.Label), listedAccount{hash, bulkRunID})
	}
	return row.toAPI(hash, now)
}

// FindByCode returns the invitation with this code, if it was already issued. It fails if that invitation does not match expected.
func (is *Invitations) FindByCode(t *rows.Txn, code string, expected InvitationRequest) (_ Invitation, found bool, _ error) {
	hash := hashOfCode(code)
	row, found := readInvitation(t, hash)
	if found && !expected.matches(row) {
		return Invitation{}, true, grant.Errorf(vault.Conflict, "another invitation has this secret: generate one for each")
	}
	return row.toAPI(hash, is.Now()), found, nil
}

// ReuseInvitationFromEarlierRun looks up the account named by r.Profile.Label. It returns the invitation that an earlier bulk run
// issued for that account, if the invitation is open or redeemed. It also marks the account as seen in the current run. It fails
// if the account appears twice in the current run, or if the invitation differs from r.
func (is *Invitations) ReuseInvitationFromEarlierRun(t *rows.Txn, r InvitationRequest, bulkRunID string) (_ Invitation, found bool, _ error) {
	last, row, found := is.latestOf(t, r.Profile.Label)
	if !found {
		return Invitation{}, false, nil
	}
	earlier := row.toAPI(last.Hash, is.Now())

	switch {
	case last.Run == bulkRunID:
		return earlier, true, grant.Errorf(vault.Conflict, "the account is repeated from an earlier row: remove this row, "+
			"or cancel the invitation %s and put the account's rows next to each other", earlier.ID)
	case !r.matches(row) && row.By != "":
		return earlier, true, grant.Errorf(vault.Conflict, "the customer %s has redeemed this account's invitation, "+
			`which had other folders: assign further ones with "dcann gate place add"`, row.By)
	case !r.matches(row):
		return earlier, true, grant.Errorf(vault.Conflict, "the account has the invitation %s, with other folders or another plan: "+
			`to replace it, run "dcann gate invitation cancel" first`, earlier.ID)
	}

	t.Put(accountKey(r.Profile.Label), listedAccount{last.Hash, bulkRunID})
	return earlier, true, nil
}

// IsAccountAlreadyInvited reports whether a bulk run has issued an open or redeemed invitation to this account. It writes
// nothing.
func (is *Invitations) IsAccountAlreadyInvited(t *rows.Txn, label string) bool {
	_, _, found := is.latestOf(t, label)
	return found
}

// latestOf returns an account's latest invitation, if that invitation is open or redeemed.
func (is *Invitations) latestOf(t *rows.Txn, label string) (last listedAccount, row InvitationRow, found bool) {
	if !t.Get(accountKey(label), &last) {
		return last, row, false
	}
	row, found = readInvitation(t, last.Hash)
	return last, row, found && row.toAPI(last.Hash, is.Now()).Status != statusExpired
}

// CheckFolderNotReserved returns an error if an open invitation carries this folder, one of its parents, or a folder inside it.
func (is *Invitations) CheckFolderNotReserved(t *rows.Txn, folder string) error {
	for above := range rows.CandidateFolderPaths(folder + "/") {
		if err := is.checkEntry(t, folder, above); err != nil {
			return err
		}
	}

	for after := ""; ; {
		inside := rows.Scan[rows.RawValue](t, rows.PrefixInvitedFolder+folder+"/", after, 1)
		if len(inside) == 0 {
			return nil
		}
		after = inside[0].Key
		if err := is.checkEntry(t, folder, folder+"/"+after); err != nil {
			return err
		}
	}
}

// checkEntry returns an error if an open invitation carries the path "other", which overlaps the given folder.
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

// unindexFolders removes an invitation from the folder index, whose keys may identify the customer.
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
	value, found := t.GetBytes(rows.PrefixInvitationInfo + hash)
	if !found || rows.DecodeRow("", value, &row) != nil { // a damaged invitation must still be dropped
		return
	}

	t.Lock(rows.PrefixStrandFolder)
	unindexFolders(t, hash, row)
	var last listedAccount
	if t.Get(accountKey(row.Profile.Label), &last) && last.Hash == hash {
		t.Delete(accountKey(row.Profile.Label))
	}
}
