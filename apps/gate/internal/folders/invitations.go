package folders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file issues invitations, and redeems those that carry existing upstream folders. Such a folder must pass AssignFolder's
// checks twice: when the invitation is issued, and when it is redeemed.

// MaxFoldersPerInvitation is the maximum number of folders in one invitation.
const MaxFoldersPerInvitation = 16

// InvitationBatch is a request for several invitations, which are stored in one transaction.
type InvitationBatch struct {
	Requests []accounts.InvitationRequest
	Valid    time.Duration

	// Run is a random ID that identifies one submission of a bulk invitation list, which may span several batches. If Run is set,
	// each request's label identifies an account, and an account that has an open or redeemed invitation gets no new one.
	Run string

	// If Recover is set, the call issues nothing. It only returns the invitations that an earlier call issued for these requests.
	Recover bool
}

// InvitationResult is the result of one request in an InvitationBatch.
type InvitationResult struct {
	accounts.Invitation
	Code    string // empty if the invitation was issued with a secret other than the request's
	Refusal error
}

// IssueInvitations issues a batch of invitations, and returns a result for each request. A rejected request does not affect the
// others.
func (ps *Service) IssueInvitations(ctx context.Context, b InvitationBatch) ([]InvitationResult, error) {
	if b.Valid <= 0 {
		return nil, grant.Errorf(vault.Invalid,
			"the invitation would be valid for %s: expected a positive duration, such as 48h", b.Valid)
	}

	requests := make([]checkedRequest, len(b.Requests))
	classes := classNames{}
	for i, r := range b.Requests {
		requests[i].InvitationRequest, requests[i].invalid = ps.normalise(r, classes)
	}
	if !b.Recover {
		if err := ps.checkFolders(ctx, b, requests); err != nil {
			return nil, err
		}
	}

	results := make([]InvitationResult, len(requests))
	err := ps.Store.Update(ctx, rows.PrefixStrandFolder, func(t *rows.Txn) error {
		for i, r := range requests {
			results[i] = ps.invite(t, b, r)
		}
		return nil
	})
	return results, err
}

// checkedRequest is a request plus the results of the checks that run before the transaction.
type checkedRequest struct {
	accounts.InvitationRequest
	invalid error
	missing string // a requested folder that the upstream lacks

	wasInvited bool // true if an earlier bulk run invited this account. Its folders are then not checked.
}

// checkFolders looks up each request's folders at the upstream. If a folder is absent, it is recorded in checkedRequest.missing.
// checkFolders skips the accounts that will get no new invitation.
func (ps *Service) checkFolders(ctx context.Context, b InvitationBatch, requests []checkedRequest) error {
	if b.Run != "" {
		err := ps.Store.View(ctx, func(t *rows.Txn) error {
			for i, r := range requests {
				requests[i].wasInvited = len(r.Folders) > 0 && ps.Invitations.IsAccountAlreadyInvited(t, r.Profile.Label)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	finder := ps.Moves.Folders.Vault.NewExistenceCache()
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(8)
	for i, r := range requests {
		if r.invalid == nil && !r.wasInvited {
			checks.Go(func() error { return findMissing(ctx, finder, &requests[i]) })
		}
	}
	return checks.Wait()
}

func (ps *Service) invite(t *rows.Txn, b InvitationBatch, r checkedRequest) InvitationResult {
	if r.invalid != nil {
		return InvitationResult{Refusal: r.invalid}
	}

	code := r.Code(ps.Provider.ID)
	switch same, found, err := ps.Invitations.FindByCode(t, code, r.InvitationRequest); {
	case err != nil:
		return InvitationResult{Refusal: err}
	case found:
		return InvitationResult{Invitation: same, Code: code}
	case b.Recover:
		return InvitationResult{}
	}
	if b.Run != "" {
		if earlier, found, err := ps.Invitations.ReuseInvitationFromEarlierRun(t, r.InvitationRequest, b.Run); found {
			return InvitationResult{Invitation: earlier, Refusal: err}
		}
	}

	if r.wasInvited {
		return InvitationResult{Refusal: grant.Errorf(vault.Conflict, "the account's earlier invitation has just ended: run the command again")}
	}
	if r.missing != "" {
		return InvitationResult{Refusal: grant.Errorf(vault.NotFound, "the upstream has no folder %s: check its spelling", r.missing)}
	}
	for _, folder := range r.Folders {
		const anyPassport = ""
		if err := cmp.Or(ps.checkFree(t, anyPassport, folder.Path), checkUnclaimed(t, anyPassport, folder.Path)); err != nil {
			return InvitationResult{Refusal: err}
		}
	}
	return InvitationResult{Invitation: ps.Invitations.Issue(t, code, r.InvitationRequest, b.Valid, b.Run), Code: code}
}

var secretForm = regexp.MustCompile(`^[a-z0-9]{26,64}$`)

// normalise validates a request, fills in its defaults, and converts its folders to their stored form.
func (ps *Service) normalise(r accounts.InvitationRequest, classes classNames) (accounts.InvitationRequest, error) {
	r.Secret = cmp.Or(r.Secret, rows.RandomName())
	switch {
	case !secretForm.MatchString(r.Secret):
		return r, grant.Errorf(vault.Invalid, "the secret is invalid: expected 26 to 64 random characters of a-z and 0-9")
	case len(r.Folders) > MaxFoldersPerInvitation:
		return r, grant.Errorf(vault.Invalid, "an invitation can have at most %d folders", MaxFoldersPerInvitation)
	case len(r.Folders) > 0 && !ps.Moves.Upstream:
		return r, grant.Errorf(vault.Invalid,
			"this gate has no upstream, and so no existing folders: set 'upstream', or invite without them")
	}

	typed := r.Folders
	r.Folders = nil
	for _, folder := range typed {
		folder, err := ps.normaliseFolder(folder, classes)
		if err != nil {
			return r, err
		}
		for _, other := range r.Folders {
			if strings.HasPrefix(folder.Path+"/", other.Path+"/") || strings.HasPrefix(other.Path, folder.Path+"/") {
				return r, grant.Errorf(vault.Invalid, "the folder %s repeats or overlaps with %s: name only one", folder.Path, other.Path)
			}
		}
		r.Folders = append(r.Folders, folder)
	}
	return r, r.Profile.Validate()
}

// classNames caches the vocabulary's name for each data class that the operator typed. A bulk list repeats a few classes, and
// each lookup searches the whole vocabulary.
type classNames map[string]string

func (c classNames) find(typed string) (string, error) {
	if name, known := c[typed]; known {
		return name, nil
	}
	name, err := input.Classes.ParseTerm(typed)
	if err == nil {
		c[typed] = name
	}
	return name, err
}

func (ps *Service) normaliseFolder(typed accounts.InvitedFolder, classes classNames) (accounts.InvitedFolder, error) {
	f := accounts.InvitedFolder{Path: strings.Trim(typed.Path, "/"), Strand: cmp.Or(typed.Strand, "files")}
	if err := cmp.Or(checkFolder(f.Path), ValidateStrandID(f.Strand)); err != nil {
		return f, err
	}
	if len(typed.Class) == 0 {
		return f, grant.Errorf(vault.Invalid, "the folder %s needs a class that describes its data, such as PersonalDocuments", f.Path)
	}

	for _, word := range typed.Class {
		class, err := classes.find(word)
		if err != nil {
			return f, grant.Errorf(vault.Invalid, "class %.80q: %v", word, err)
		}
		if !strings.Contains(class, ":") {
			class = dpv.PersonalDataPrefix + class
		}
		f.Class = append(f.Class, class)
	}
	slices.Sort(f.Class)
	f.Class = slices.Compact(f.Class)

	// Check now that the strand will be valid, because a wallet learns of the folder only after it has used up the code.
	strand := registry.Strand{ID: f.Strand, Provider: ps.Provider.ID, Path: rows.GeneratedPathPrefix,
		Visibility: registry.Granted, Class: f.Class}
	if _, err := registry.NewDisclosure(strand); err != nil {
		return f, grant.Errorf(vault.Invalid, "%v", err)
	}
	return f, nil
}

// findMissing checks that the upstream has the folders of a request, and sets r.missing if one is absent. The names must match
// exactly, because a case-insensitive server would otherwise give one folder to two customers.
func findMissing(ctx context.Context, finder *upstream.ExistenceCache, r *checkedRequest) error {
	for _, folder := range r.Folders {
		found, err := finder.Has(ctx, folder.Path+"/")
		if err != nil && !errors.Is(err, upstream.ErrPath) {
			return grant.Errorf(vault.UpstreamFailed, "the gate cannot check that the upstream has the folder %s: %v", folder.Path, err)
		}
		if !found {
			r.missing = folder.Path
		}
	}
	return nil
}

// RedeemInvitation atomically gives a holder all the folders of an invitation. If the same holder repeats the call, the result
// lists only the invitation's folders that the holder still has.
func (ps *Service) RedeemInvitation(ctx context.Context, holder *lookups.ResolvedRecord, r vault.Redemption) (redeemed vault.Redeemed, _ error) {
	if err := ps.Provider.RequireActive(ctx); err != nil {
		return redeemed, err
	}
	// After a rollback, the store may show a used code as open until the guard has replayed the revocation journal.
	if err := ps.Guard.ReadWithRollbackCheck(ctx, func() error { return nil }); err != nil {
		return redeemed, err
	}

	err := ps.Store.Update(ctx, holder.ID, func(t *rows.Txn) error {
		folders, again, err := ps.Invitations.Redeem(t, holder.ID, r.Invitation)
		if err == nil && !again {
			err = ps.assignInvited(t, holder, folders, r.Taken)
		}
		if err != nil {
			return err
		}

		redeemed.Places = invitedFolders(t, holder.ID, folders)
		if len(redeemed.Places) == 0 {
			return accounts.ErrInvalidInvitationCode
		}
		return nil
	})
	if err != nil || !ps.Moves.Upstream {
		return redeemed, err
	}

	for _, p := range redeemed.Places {
		ps.Moves.Folders.RecordWhetherFolderExists(ctx, rows.FileLocation{Holder: holder.ID, Path: p.Path}, files.ExpectFolder)
	}
	return redeemed, nil
}

// assignInvited assigns an invitation's folders to the holder. Each folder gets a new ID, which is neither in the "taken" list
// nor used by another of the holder's folders.
func (ps *Service) assignInvited(t *rows.Txn, holder *lookups.ResolvedRecord, folders []accounts.InvitedFolder, taken []string) error {
	a := t.Account(holder.ID)
	holder.CopyKeysTo(&a)
	t.PutAccount(holder.ID, a)

	for _, p := range t.FoldersOf(holder.ID) {
		taken = append(taken, p.ID)
	}
	for _, folder := range folders {
		id := folder.Strand
		for n := 2; slices.Contains(taken, id); n++ {
			id = fmt.Sprintf("%.26s-%d", folder.Strand, n)
		}
		taken = append(taken, id)

		_, err := ps.assign(t, holder.ID, id, folder.Path)
		if errors.Is(err, vault.Conflict) { // replace the message, which may name another customer
			return grant.Errorf(vault.InvitationNeeded, "a folder of this invitation is no longer free: ask the provider for a new one")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// invitedFolders returns those of an invitation's folders that the holder currently has.
func invitedFolders(t *rows.Txn, holder registry.ID, folders []accounts.InvitedFolder) (all []vault.InvitedPlace) {
	for _, folder := range folders {
		path := folder.Path
		t.Get(rows.PrefixFolderPath+folder.Path, &path) // maps an upstream location to its path
		if p, ok := t.FolderOf(holder, path); ok {
			all = append(all, vault.InvitedPlace{ID: p.ID, Path: p.Path, Class: folder.Class})
		}
	}
	return all
}
