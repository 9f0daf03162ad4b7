package gate_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func hexSum(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// The method item returns a file's entry in the holder's listing.
func (s *scene) item(name string) vault.Item {
	all := must(s.holder().Files(s.Context(), s.path))
	return all[slices.IndexFunc(all, func(i vault.Item) bool { return i.Name == name })]
}

// editRow changes the bytes of a row.
func (s *scene) editRow(key string, edit func([]byte) []byte) {
	s.noError(s.vault.Config.Rows.Update(s.Context(), func(tx storage.Tx) error {
		return tx.Put(key, edit(bytes.Clone(must(tx.Get(key)))))
	}))
}

// asLegacyRow drops the fields that earlier releases do not know. Those releases drop them too whenever they rewrite a row.
func asLegacyRow(value []byte) []byte {
	var members map[string]cbor.RawMessage
	must(0, cbor.Unmarshal(value, &members))
	delete(members, "~crc")
	delete(members, "SHA256")
	return must(must(cbor.EncOptions{Sort: cbor.SortCanonical}.EncMode()).Marshal(members))
}

// blobOf returns the name of a file's blob.
func (s *scene) blobOf(name string) string {
	answer, _ := s.send(s.holder(), "HEAD", s.path+"/"+name, "")
	return strings.Trim(answer.Header.Get("Etag"), `"`)
}

// setBlob replaces a blob's content behind the gate's back. Empty content deletes the blob.
func (s *scene) setBlob(blob, content string) {
	s.noError(s.vault.Config.Blobs.Delete(s.Context(), blob))
	if content != "" {
		s.noError(s.vault.Config.Blobs.Put(s.Context(), blob, strings.NewReader(content)))
	}
}

// damagedFiles returns the gate's list of damaged files, each as NAME:CAUSE. All must be Alice's.
func (s *scene) damagedFiles() string {
	var all []string
	s.noError(s.vault.Gate.EachDamagedFile(s.Context(), func(f gate.DamagedFile) error {
		s.equal("passport and path", string(f.Passport)+" "+f.Path, string(s.alice.ID)+" "+s.path)
		all = append(all, f.Name+":"+f.Why)
		return nil
	}))
	return strings.Join(all, " ")
}

// The gate stores and serves each file's SHA-256 and modification time. Alice's folder starts with a.txt, containing
// "hello".
func TestGateServesDigestAndModificationTime(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		s.equal("has FeatureDigests", s.holder().Gate.Has(vault.FeatureDigests), true)
		s.equal("has FeatureTimes", s.holder().Gate.Has(vault.FeatureTimes), true)

		// An upload with a wrong digest changes nothing.
		u := textUpload("other")
		u.SHA256 = hexSum("0ther")
		s.wantReason(vault.Damaged, s.holder().Put(ctx, s.path, "a.txt", u))
		s.noError(s.read(s.holder()))
		s.equal("sha256", s.item("a.txt").SHA256, hexSum("hello"))
		answer, _ := s.send(s.holder(), "GET", s.path+"/a.txt", "", "Range", "bytes=1-2")
		s.equal("Repr-Digest", answer.Header.Get("Repr-Digest"), "sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:")

		// The client sets Modified, and the gate sets Stored.
		u = textUpload("other")
		u.SHA256 = hexSum("other")
		u.Modified = time.Unix(0, 0).UTC()
		s.noError(s.holder().Put(ctx, s.path, "a.txt", u))
		item := s.item("a.txt")
		s.equal("listed file", item, vault.Item{Name: "a.txt", Size: 5, Modified: u.Modified, SHA256: u.SHA256, Stored: item.Stored})
		s.equal("stored after modified", item.Stored.After(u.Modified), true)

		_, got := s.send(s.holder(), "GET", s.path+"/a.txt", "", "If-Modified-Since", s.Now().Add(-time.Hour).UTC().Format(http.TimeFormat))
		s.equal("content", got, "other") // an old Modified time must not hide the change from a cache
		// A digest of the wrong length and a malformed or out-of-range time are refused. An unknown algorithm is
		// ignored.
		for _, c := range []struct {
			header, value string
			status        int
		}{
			{header: "Repr-Digest", value: "sha-256=:AAAA:", status: 400},
			{header: "Repr-Digest", value: "md5=:AAAA:", status: 201},
			{header: "Dcann-Modified", value: "yesterday", status: 400},
			{header: "Dcann-Modified", value: "9999-12-31T23:59:59-05:00", status: 400},
		} {
			answer, _ := s.send(s.holder(), "PUT", s.path+"/b", "b", c.header, c.value)
			s.equal("status with "+c.header+": "+c.value, answer.StatusCode, c.status)
		}
	})
}

// Each case uploads the text in the field "was", and then corrupts the stored blob by replacing it with the field "is".
func TestDamagedFileIsReportedByName(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var log bytes.Buffer
		s := newScene(t, func(c *gate.Config) { c.Log = slog.New(slog.NewTextHandler(&log, nil)) })
		ctx := t.Context()
		large := strings.Repeat("0123456789", 30_000)
		shop := s.shopSession(s.giveGrant(nil))
		blobs := map[string]string{}

		// Before sending a file, the gate verifies the digest of a small file, but only the size of a large one. The client
		// verifies a large file's digest.
		for _, c := range []struct {
			name, was, is string
			status        int
		}{
			{name: "changed", was: "38", is: "98", status: 409},
			{name: "gone", was: "38", is: "", status: 409},
			{name: "grown", was: "38", is: "388", status: 409},
			{name: "large-changed", was: large, is: "x" + large[1:], status: 200},
			{name: "large-cut", was: large, is: large[:4096], status: 409},
		} {
			s.noError(s.put(c.name, c.was))
			blobs[c.name] = s.blobOf(c.name)
			s.setBlob(blobs[c.name], c.is)
			answer, _ := s.send(shop, "GET", s.path+"/"+c.name, "")
			s.equal("status of "+c.name, answer.StatusCode, c.status)

			for _, as := range []*vault.Session{s.holder(), shop} {
				got, err := s.get(as, c.name)
				s.wantReason(vault.Damaged, err)
				s.contains(err.Error(), `"`+c.name+`"`)
				s.equal("download of "+c.name+" is cut short", len(got) < len(c.was), true)
			}
		}

		// A damaged download cannot be copied to another file.
		large200 := must(s.holder().Get(ctx, s.path, "large-changed"))
		defer large200.Body.Close()
		s.wantReason(vault.Damaged, s.holder().Put(ctx, s.path, "copy", vault.Upload{Body: large200.Body, Size: large200.ContentLength}))
		s.wantReason(vault.NotFound, errOf(s.get(s.holder(), "copy")))
		s.equal("damaged files", s.damagedFiles(), "changed:digest gone:missing grown:size large-cut:size")

		// The integrity check also finds the change in the large file.
		s.noError(s.vault.Gate.CheckIntegrityOfAllFiles(ctx))
		s.equal("damaged files", s.damagedFiles(), "changed:digest gone:missing grown:size large-changed:digest large-cut:size")
		s.wantReason(vault.Damaged, errOf(s.holder().Get(ctx, s.path, "large-changed")))
		s.equal("gone is marked as damaged", s.item("gone").Damaged, true)
		s.equal("a.txt is marked as damaged", s.item("a.txt").Damaged, false)
		s.contains(strings.Join(warningsOf(s.vault.Gate.ReadinessChecks(ctx)), " "), "damaged files: 5")

		// Repair one file, overwrite another, and remove a third.
		s.setBlob(blobs["large-changed"], large)
		s.noError(s.put("changed", "39"))
		s.equal("damaged", s.item("changed").Damaged, false)
		s.noError(s.vault.Gate.RemoveFile(ctx, s.path+"/gone"))
		s.noError(s.vault.Gate.CheckIntegrityOfAllFiles(ctx))
		s.equal("damaged files", s.damagedFiles(), "grown:size large-cut:size changed:digest") // the file "changed" is in the trash
		s.equal("content is intact", must(s.get(shop, "large-changed")) == large, true)
		s.equal("damaged files", int(s.vault.Gate.DamagedFileCount()), 3)

		// The server log contains blob names, but no file names.
		s.contains(log.String(), blobs["gone"])
		s.notContains(log.String(), "large-cut")
	})
}

func TestBackupSucceedsDespiteDamagedFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		s.noError(s.put("gone", "1"))
		s.noError(s.put("changed", "2"))
		s.noError(s.put("row", "3"))
		s.noError(s.put("z", "4"))

		// Damage three of the files: delete a blob, alter another, and truncate a row. The file z stays intact.
		s.setBlob(s.blobOf("gone"), "")
		s.setBlob(s.blobOf("changed"), "7")
		s.editRow("f/"+s.path+"/row", func(b []byte) []byte { return b[:9] })
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))
		const want = "changed:digest gone:missing row:missing"
		s.equal("damaged files", s.damagedFiles(), want)

		// A restored gate reports the same damage, and serves the intact file.
		s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
		s.CreateMissingStores(&s.vault.Config)
		s.equal("damaged", must(gate.Restore(ctx, &backup, s.vault.Config.Rows, s.vault.Config.Blobs,
			gate.RestoreOptions{})).Damaged, 3)
		s.vault.Gate = s.vault.StartAnotherGate()
		s.vault.SetHandler(s.vault.Gate)
		s.equal("damaged files", s.damagedFiles(), want)
		s.equal("content of z", must(s.get(s.holder(), "z")), "4")
		s.equal("damaged", s.item("row").Damaged, true)
		s.wantReason(vault.Damaged, errOf(s.get(s.holder(), "changed")))
		s.noError(s.holder().Delete(ctx, s.path, "row"))
	})
}

// The backup is made while a blob is damaged. The blob is repaired afterwards, and a restore must not undo the repair.
func TestRestoreDoesNotOverwriteRepairedBlob(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		s.noError(s.put("changed", "2"))
		blob := s.blobOf("changed")
		s.setBlob(blob, "7")
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))
		s.setBlob(blob, "2")

		blobs := s.vault.Config.Blobs
		s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
		s.CreateMissingStores(&s.vault.Config)
		s.equal("damaged", must(gate.Restore(ctx, &backup, s.vault.Config.Rows, blobs, gate.RestoreOptions{})).Damaged, 1)
		content := must(blobs.Open(ctx, blob))
		defer content.Close()
		s.equal("repaired blob", string(must(io.ReadAll(content))), "2")
	})
}

func TestIntegrityCheckAddsChecksumsToLegacyRows(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		// Stop the background integrity check, which would race with the check below.
		s.noError(s.vault.Gate.StopBackground(ctx))
		g := s.giveGrant(nil)
		s.noError(s.put("cut", "12"))
		s.setBlob(s.blobOf("cut"), "1")

		// Remove the checksums from the rows of the grant, the account and both files.
		checked := []string{"g/" + string(g.Name), "a/" + string(s.alice.ID)}
		s.noError(s.read(s.shopSession(g)))
		for _, key := range append(checked, "f/"+s.path+"/a.txt", "f/"+s.path+"/cut") {
			s.editRow(key, asLegacyRow)
		}
		s.noError(s.read(s.shopSession(g)))
		s.equal("sha256", s.item("a.txt").SHA256, "")

		// The integrity check adds the checksums, except for the file whose size is wrong.
		s.noError(s.vault.Gate.ResumeIntegrityCheck(ctx))
		s.equal("sha256", s.item("a.txt").SHA256, hexSum("hello"))
		s.equal("sha256", s.item("cut").SHA256, "")
		s.equal("damaged files", s.damagedFiles(), "cut:size")

		for _, key := range checked {
			s.editRow(key, func(b []byte) []byte {
				s.equal(key+" has a checksum", bytes.Contains(b, []byte("~crc")), true)
				return b
			})
		}
		s.noError(s.read(s.shopSession(g)))

		// The next integrity check runs a week later. It detects a changed file by the digest that the first check added.
		s.setBlob(s.blobOf("a.txt"), "hallo")
		s.noError(s.vault.Gate.ResumeIntegrityCheck(ctx))
		s.equal("damaged files", s.damagedFiles(), "cut:size")
		s.AdvanceClock(8 * 24 * time.Hour)
		s.noError(s.vault.Gate.ResumeIntegrityCheck(ctx))
		s.equal("damaged files", s.damagedFiles(), "a.txt:digest cut:size")
	})
}

func TestRevokedGrantStaysRevokedAfterBitFlip(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g, other := s.giveGrant(nil), s.giveGrant(nil)
		shop := s.shopSession(g)
		key := "g/" + string(g.Name)
		s.noError(s.read(shop))
		must(s.holder().Revoke(ctx, g.Name))

		// Flip each bit of the grant's row, with and without its checksum.
		var row []byte
		s.editRow(key, func(b []byte) []byte {
			row = b
			return b
		})

		for _, value := range [][]byte{row, asLegacyRow(row)} {
			for bit := range 8 * len(value) {
				flipped := bytes.Clone(value)
				flipped[bit/8] ^= 1 << (bit % 8)
				if gate.DecodesAsLiveGrant(key, flipped) {
					t.Fatalf("the grant is live with bit %d flipped in %q", bit, value)
				}
			}
		}

		// Replace the CBOR string "revoked" by an empty one.
		s.editRow(key, func(b []byte) []byte { return bytes.Replace(b, []byte("\x67revoked"), []byte("\x60"), 1) })
		s.wantReason(grant.Revoked, s.read(shop))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, g)))
		s.equal("grants", len(must(s.holder().Holder(ctx)).Grants), 2)
		// Deleting the row simulates a bit flip in its key.
		s.noError(s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error { return tx.Delete(key) }))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, g)))

		// A blocked account stays blocked if CBOR's true (0xf5) turns into false (0xf4).
		s.noError(s.vault.Gate.SetCustomerBlocked(ctx, s.alice.ID, true))
		s.editRow("a/"+string(s.alice.ID), func(b []byte) []byte { return bytes.Replace(b, []byte("Blocked\xf5"), []byte("Blocked\xf4"), 1) })
		s.equal("read is refused", s.read(s.shopSession(other)) != nil, true)
		s.noError(s.vault.Gate.SetCustomerBlocked(ctx, s.alice.ID, false))
		s.noError(s.read(s.shopSession(other)))
	})
}
