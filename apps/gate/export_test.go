package gate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/backup"
	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file gives the tests in package gate_test access to the gate's internals.

const (
	TokenLife   = tokens.Lifetime
	KeepKeys    = tokens.MaxProofAgeDuringOutage
	KeepDeleted = accounts.TrashRetention
)

var ErrBucketInUse = ownership.ErrBucketInUse

type RestoredJournal = backup.JournalReport

// Invite issues one invitation without folders.
func (cs *CustomerManager) Invite(ctx context.Context, valid time.Duration, profile Profile) (code string, _ Invitation, _ error) {
	results, err := cs.IssueInvitations(ctx, InvitationBatch{Valid: valid, Requests: []InvitationRequest{{Profile: profile}}})
	if err != nil {
		return "", Invitation{}, err
	}
	return results[0].Code, results[0].Invitation, results[0].Refusal
}

// The method bearer decodes the access token of a request.
func (g *Gate) bearer(c *call) (tokens.BearerToken, error) {
	return g.tokens.ParseToken(c.r.Context(), c.caller().Authorization)
}

// ResumeIntegrityCheck runs the step that the background integrity check runs each minute.
func (g *Gate) ResumeIntegrityCheck(ctx context.Context) error {
	return damage.NewBackgroundIntegrityCheck(g.damages, g.config.ScrubEvery, g.journal.ID()).ResumeOrStartIfDue(ctx)
}

// StopBackground stops the gate's background work, and resets the integrity check's progress. The gate keeps serving requests.
func (g *Gate) StopBackground(ctx context.Context) error {
	g.stop()
	g.stopped.Wait()
	return g.store.Update(ctx, rows.KeyIntegrityCheck, func(t *rows.Txn) error {
		t.Delete(rows.KeyIntegrityCheck)
		return nil
	})
}

// AddLegacyFolderRow writes the rows.PrefixFolderSeen row that an earlier release leaves behind when it deletes a folder.
func (g *Gate) AddLegacyFolderRow(ctx context.Context, path string) error {
	return g.store.Update(ctx, "", func(t *rows.Txn) error {
		t.Put(rows.PrefixFolderSeen+path, g.now().Unix())
		return nil
	})
}

// AddUnverifiedFolder adds a folder for any identifier, without verifying the passport, as releases up to 0.21.0 did.
func (g *Gate) AddUnverifiedFolder(ctx context.Context, id registry.ID, folder string) error {
	_, err := g.folders.AssignFolder(ctx, id, "mail", folder)
	return err
}

// DecodesAsLiveGrant reports whether the gate would decode value as the row of an active or paused grant.
func DecodesAsLiveGrant(key string, value []byte) bool {
	var row rows.Grant
	err := rows.RunInOpenTransaction(storage.NopStore{}, func(t *rows.Txn) error {
		t.Decode(key, value, &row)
		return nil
	})
	return err == nil && row.IsActiveOrPaused()
}

// AddFiles adds n files to a folder, each with the same content as the folder's a.txt. They do not count towards any quota.
func (g *Gate) AddFiles(ctx context.Context, path string, n int, nameOf func(i int) string) error {
	return g.store.Update(ctx, "", func(t *rows.Txn) error {
		f := t.File(rows.FileLocation{Path: path, Name: "a.txt"})
		for i := range n {
			t.Put(rows.PrefixFile+path+"/"+nameOf(i), f)
		}
		return nil
	})
}

// CopyGrants fills the store with n grants for a benchmark. To create grant i, it finds the grant for the token tokenOf(i), and
// copies all of that grant's rows under a new name. It returns a token for each copy whose index is below "sample".
func (g *Gate) CopyGrants(ctx context.Context, n, sample int, tokenOf func(i int) string) (sealed []string, _ error) {
	names := make([]string, n)
	order := make([]int, n)
	for i := range n {
		names[i] = jws.FormatName(sha256.Sum256(fmt.Append(nil, i)))
		order[i] = i
	}

	// Decoding a token and signing one both read the store, so do those reads before the update transactions.
	secret, err := g.secrets.SigningKey(ctx)
	if err != nil {
		return nil, err
	}
	originals := map[string]tokens.BearerToken{}
	for i := range n {
		token := tokenOf(i)
		originals[token], err = g.bearer(&call{r: &http.Request{Header: http.Header{"Authorization": {"Bearer " + token}}}})
		if err != nil {
			return nil, err
		}
	}

	// Insert in the order of the keys, which is much faster.
	slices.SortFunc(order, func(a, b int) int { return slices.Compare([]byte(names[a]), []byte(names[b])) })
	sealed = make([]string, sample)
	for some := range slices.Chunk(order, 5000) {
		err := g.store.Update(ctx, "", func(t *rows.Txn) error {
			for _, i := range some {
				b := originals[tokenOf(i)]

				// Read the original's rows.
				var row rows.Grant
				var signed, accesses rows.RawValue
				old, _ := b.GrantName()
				t.Get(rows.PrefixGrant+string(old), &row)
				t.Get(rows.PrefixGrantTexts+string(old), &signed)
				t.Get(rows.PrefixGrant+string(old)+"/"+row.Content.Paths[0], &accesses)

				// Store them under the new name.
				t.Put(rows.PrefixGrant+names[i], row)
				t.Put(rows.PrefixGrantTexts+names[i], signed)
				t.Put(rows.PrefixGrant+names[i]+"/"+row.Content.Paths[0], accesses)
				t.Put(rows.PrefixHolderGrant+string(row.Content.Iss)+"/"+names[i], true)
				t.ScheduleJob(time.Unix(row.Content.Exp, 0), rows.JobExpire, names[i])

				// Make a token for the copy.
				b.Scope = vault.ScopeOf(grant.Name(names[i]))
				b.Expires = b.Expires + 3600
				if i < sample {
					sealed[i] = b.Sign(secret)
				}
			}
			return nil
		})

		if err != nil {
			return nil, err
		}
	}
	return sealed, nil
}

// CountChanges adds the pending file changes to the grant feed's totals. A change stays pending if the gate cannot yet decide
// whether the company has access.
func (g *Gate) CountChanges(ctx context.Context) error { return g.feed.CountAllPendingFileChanges(ctx) }

// CustomerID returns the passport of the i-th customer that AddCustomers creates.
func CustomerID(i int) registry.ID {
	return registry.ID("did:dcann:xz:" + jws.FormatName(sha256.Sum256(fmt.Append(nil, i))))
}

func folderOfCustomer(i int) rows.Folder {
	return rows.Folder{Holder: CustomerID(i), ID: "p", Path: fmt.Sprintf("accounts/%07d", i), Created: 1, Used: true}
}

// AddCustomers fills the store with n customers. Each has a folder with filesEach empty files, named "0", "1" and so on.
// AddCustomers passes the name of each file's blob to the callback, so that the caller can store the blob if needed.
func (g *Gate) AddCustomers(ctx context.Context, n, filesEach int, blob func(name string)) error {
	add := func(t *rows.Txn, p rows.Folder) {
		p.Usage = rows.Usage{Places: 1, Files: int64(filesEach)}
		t.PutAccount(p.Holder, rows.Account{Customer: true, Live: p.Usage, Held: p.Usage})
		t.Put(rows.PrefixCustomer+string(p.Holder), accounts.CustomerRow{Since: 1})
		t.Put(rows.PrefixStrandFolder+p.Path, p)
		t.Put(rows.PrefixHolderFolder+string(p.Holder)+"/"+p.Path, p.ID)

		origin := files.StorageOwnerFor(t, g.config.Provider, p.Holder)
		for i := range filesEach {
			f := rows.File{Blob: origin.NewBlobName(), Modified: 1, SHA256: sha256.New().Sum(nil)}
			t.Put(fmt.Sprint(rows.PrefixFile, p.Path, "/", i), f)
			blob(f.Blob)
		}
	}

	batch := 10_000 / (filesEach + 4) // customers per transaction. Each customer has 4 rows besides the files.
	for first := 0; first < n; first += batch {
		err := g.store.Update(ctx, "", func(t *rows.Txn) error {
			for i := first; i < min(first+batch, n); i++ {
				add(t, folderOfCustomer(i))
			}
			return nil
		})

		if err != nil {
			return err
		}
	}
	return nil
}

// DeletionJournalLine returns the journal line that records a file's deletion by a customer from AddCustomers.
func DeletionJournalLine(customer int, name string) string {
	e := journal.NewEntry(folderOfCustomer(customer), journal.EntryDelete, name)
	e.Version = rows.RandomName()
	return lineOf(e)
}

// EraseJournalLine returns the journal line that records the erasure of a customer from AddCustomers.
func EraseJournalLine(customer int) string {
	return lineOf(journal.Entry{Kind: journal.EntryErase, Subject: accounts.CustomerRow{Since: 1}.JournalAlias(CustomerID(customer))})
}

// lineOf stamps an entry with the current time, and formats it as a line of the journal.
func lineOf(e journal.Entry) string {
	e.Counter = time.Now().UnixMicro()
	return fmt.Sprintf("\n%s %s ;\n", e, journal.LineChecksum(e.String()))
}

// OrphanName returns a new blob name that belongs to the passport, and that no row refers to.
func (g *Gate) OrphanName(passport registry.ID) string {
	return files.StorageOwner{Provider: g.config.Provider, Customer: PassportAlias(passport), Period: "an earlier period"}.NewBlobName()
}

// Crash stops the gate without writing its final heartbeat.
func (g *Gate) Crash() error {
	g.stop()
	g.stopped.Wait()
	return g.guard.CloseFiles()
}

// BreakJournal makes all writes to the journal fail.
func (g *Gate) BreakJournal() error { return g.journal.Close() }

// MarkErasing begins an erase, and leaves it unfinished.
func (g *Gate) MarkErasing(ctx context.Context, passport registry.ID) error {
	return g.customers.eraser.MarkErasureStarted(ctx, passport)
}

// SetHeldFiles overwrites the file count, including the trash, in a passport's account.
func (g *Gate) SetHeldFiles(ctx context.Context, passport registry.ID, files int64) error {
	return g.store.Update(ctx, passport, func(t *rows.Txn) error {
		a := t.Account(passport)
		a.Held.Files = files
		t.PutAccount(passport, a)
		return nil
	})
}
