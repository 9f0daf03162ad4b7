package gate_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
)

func hexSum(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// item returns a file as its holder's listing has it.
func (s *scene) item(name string) vault.Item {
	all := must(s.holder().Files(s.Context(), s.path))
	return all[slices.IndexFunc(all, func(i vault.Item) bool { return i.Name == name })]
}

// editRow changes the bytes of a row.
func (s *scene) editRow(key string, edit func([]byte) []byte) {
	s.wantReason("", s.vault.Config.Rows.Update(s.Context(), func(tx storage.Tx) error {
		return tx.Put(key, edit(bytes.Clone(must(tx.Get(key)))))
	}))
}

// asLegacyRow drops the members that earlier releases do not know, as they do when they write a row.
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

// setBlob gives a blob other content, or with "" none.
func (s *scene) setBlob(blob, content string) {
	s.wantReason("", s.vault.Config.Blobs.Delete(s.Context(), blob))
	if content != "" {
		s.wantReason("", s.vault.Config.Blobs.Put(s.Context(), blob, strings.NewReader(content)))
	}
}

func (s *scene) damagedFiles() string {
	var all []string
	s.wantReason("", s.vault.Gate.DamagedFiles(s.Context(), func(f gate.DamagedFile) error {
		s.equal(string(f.Passport)+" "+f.Path, string(s.alice.ID)+" "+s.path)
		all = append(all, f.Name+":"+f.Why)
		return nil
	}))
	return strings.Join(all, " ")
}

func TestFileKeepsDigestAndModificationTime(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		s.equal(s.holder().Gate.Has(vault.FeatureDigests) && s.holder().Gate.Has(vault.FeatureTimes), true)
		u := textUpload("other")
		u.SHA256 = hexSum("0ther")
		s.wantReason(vault.Damaged, s.holder().Put(ctx, s.path, "a.txt", u))
		s.wantReason("", s.read(s.holder()))
		s.equal(s.item("a.txt").SHA256, hexSum("hello"))
		answer, _ := s.send(s.holder(), "GET", s.path+"/a.txt", "", "Range", "bytes=1-2")
		s.equal(answer.Header.Get("Repr-Digest"), "sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:")

		u = textUpload("other")
		u.SHA256, u.Modified = hexSum("other"), time.Unix(0, 0).UTC()
		s.wantReason("", s.holder().Put(ctx, s.path, "a.txt", u))
		item := s.item("a.txt")
		s.equal(item, vault.Item{Name: "a.txt", Size: 5, Modified: u.Modified, SHA256: u.SHA256, Stored: item.Stored})
		s.equal(item.Stored.After(u.Modified), true)
		_, got := s.send(s.holder(), "GET", s.path+"/a.txt", "", "If-Modified-Since", s.Now().Add(-time.Hour).UTC().Format(http.TimeFormat))
		s.equal(got, "other") // an old time hides no change from a cache
		for _, c := range []struct {
			header, value string
			status        int
		}{
			{"Repr-Digest", "sha-256=:AAAA:", 400}, {"Repr-Digest", "md5=:AAAA:", 201},
			{"Dcann-Modified", "yesterday", 400}, {"Dcann-Modified", "9999-12-31T23:59:59-05:00", 400},
		} {
			answer, _ := s.send(s.holder(), "PUT", s.path+"/b", "b", c.header, c.value)
			s.equal(answer.StatusCode, c.status)
		}
	})
}

func TestDamagedFileIsReportedByName(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		var log bytes.Buffer
		s, ctx := newScene(t, func(c *gate.Config) { c.Log = slog.New(slog.NewTextHandler(&log, nil)) }), t.Context()
		large, shop, blobs := strings.Repeat("0123456789", 30_000), s.shopSession(s.giveGrant(nil)), map[string]string{}
		for _, c := range []struct {
			name, was, is string
			status        int
		}{
			{"changed", "38", "98", 409}, {"gone", "38", "", 409}, {"grown", "38", "388", 409},
			{"large-changed", large, "x" + large[1:], 200}, {"large-cut", large, large[:4096], 409},
		} {
			s.wantReason("", s.put(c.name, c.was))
			blobs[c.name] = s.blobOf(c.name)
			s.setBlob(blobs[c.name], c.is)
			answer, _ := s.send(shop, "GET", s.path+"/"+c.name, "")
			s.equal(answer.StatusCode, c.status)
			for _, as := range []*vault.Session{s.holder(), shop} {
				got, err := s.get(as, c.name)
				s.wantReason(vault.Damaged, err)
				s.equal(strings.Contains(err.Error(), `"`+c.name+`"`) && len(got) < len(c.was), true)
			}
		}
		large200 := must(s.holder().Get(ctx, s.path, "large-changed"))
		defer large200.Body.Close()
		s.wantReason(vault.Damaged, s.holder().Put(ctx, s.path, "copy", vault.Upload{Body: large200.Body, Size: large200.ContentLength}))
		s.wantReason(vault.NotFound, errOf(s.get(s.holder(), "copy")))
		s.equal(s.damagedFiles(), "changed:digest gone:missing grown:size large-cut:size")

		s.wantReason("", s.vault.Gate.Scrub(ctx))
		s.equal(s.damagedFiles(), "changed:digest gone:missing grown:size large-changed:digest large-cut:size")
		s.wantReason(vault.Damaged, errOf(s.holder().Get(ctx, s.path, "large-changed")))
		s.equal([2]bool{s.item("gone").Damaged, s.item("a.txt").Damaged}, [2]bool{true, false})
		s.equal(strings.Contains(strings.Join(must(s.vault.Gate.Ready(ctx)), " "), "damaged files: 5"), true)

		s.setBlob(blobs["large-changed"], large)
		s.wantReason("", s.put("changed", "39"))
		s.equal(s.item("changed").Damaged, false)
		s.wantReason("", s.vault.Gate.RemoveFile(ctx, s.path+"/gone"))
		s.wantReason("", s.vault.Gate.Scrub(ctx))
		s.equal(s.damagedFiles(), "grown:size large-cut:size changed:digest") // the last is the deleted version
		s.equal(must(s.get(shop, "large-changed")) == large && s.vault.Gate.DamagedCount() == 3, true)
		s.equal(strings.Contains(log.String(), blobs["gone"]) && !strings.Contains(log.String(), "large-cut"), true)
	})
}

func TestBackupSucceedsDespiteDamagedFiles(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		s.wantReason("", errors.Join(s.put("gone", "1"), s.put("changed", "2"), s.put("row", "3"), s.put("z", "4")))
		s.setBlob(s.blobOf("gone"), "")
		s.setBlob(s.blobOf("changed"), "7")
		s.editRow("f/"+s.path+"/row", func(b []byte) []byte { return b[:9] })
		var backup bytes.Buffer
		s.wantReason("", s.vault.Gate.Backup(ctx, &backup, true))
		const want = "changed:digest gone:missing row:missing"
		s.equal(s.damagedFiles(), want)

		s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
		s.Stores(&s.vault.Config)
		s.equal(must(gate.Restore(ctx, &backup, s.vault.Config.Rows, s.vault.Config.Blobs)).Damaged, 3)
		s.vault.Gate = s.vault.Sibling()
		s.vault.Serve(s.vault.Gate)
		s.equal(s.damagedFiles(), want)
		s.equal(must(s.get(s.holder(), "z")), "4")
		s.equal(s.item("row").Damaged, true)
		s.wantReason(vault.Damaged, errOf(s.get(s.holder(), "changed")))
		s.wantReason("", s.holder().Delete(ctx, s.path, "row"))
	})
}

func TestRestoreDoesNotOverwriteRepairedBlob(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		s.wantReason("", s.put("changed", "2"))
		blob := s.blobOf("changed")
		s.setBlob(blob, "7")
		var backup bytes.Buffer
		s.wantReason("", s.vault.Gate.Backup(ctx, &backup, true))
		s.setBlob(blob, "2")

		blobs := s.vault.Config.Blobs
		s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
		s.Stores(&s.vault.Config)
		s.equal(must(gate.Restore(ctx, &backup, s.vault.Config.Rows, blobs)).Damaged, 1)
		content := must(blobs.Open(ctx, blob))
		defer content.Close()
		s.equal(string(must(io.ReadAll(content))), "2")
	})
}

func TestScrubAddsChecksumsToLegacyRows(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		s.wantReason("", s.vault.Gate.StopBackground(ctx)) // its scrub would run while this one pauses
		g := s.giveGrant(nil)
		s.wantReason("", s.put("cut", "12"))
		s.setBlob(s.blobOf("cut"), "1")
		checked := []string{"g/" + string(g.Name), "a/" + string(s.alice.ID)}
		s.wantReason("", s.read(s.shopSession(g)))
		for _, key := range append(checked, "f/"+s.path+"/a.txt", "f/"+s.path+"/cut") {
			s.editRow(key, asLegacyRow)
		}
		s.wantReason("", s.read(s.shopSession(g)))
		s.equal(s.item("a.txt").SHA256, "")
		s.wantReason("", s.vault.Gate.ResumeScrub(ctx))
		s.equal([3]string{s.item("a.txt").SHA256, s.item("cut").SHA256, s.damagedFiles()}, [3]string{hexSum("hello"), "", "cut:size"})
		for _, key := range checked {
			s.editRow(key, func(b []byte) []byte { s.equal(bytes.Contains(b, []byte("~crc")), true); return b })
		}
		s.wantReason("", s.read(s.shopSession(g)))

		s.setBlob(s.blobOf("a.txt"), "hallo")
		s.wantReason("", s.vault.Gate.ResumeScrub(ctx))
		s.equal(s.damagedFiles(), "cut:size")
		s.Pass(8 * 24 * time.Hour)
		s.wantReason("", s.vault.Gate.ResumeScrub(ctx))
		s.equal(s.damagedFiles(), "a.txt:digest cut:size")
	})
}

func TestRevokedGrantStaysRevokedAfterBitFlip(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		g, other := s.giveGrant(nil), s.giveGrant(nil)
		shop, key := s.shopSession(g), "g/"+string(g.Name)
		s.wantReason("", s.read(shop))
		must(s.holder().Revoke(ctx, g.Name))
		var row []byte
		s.editRow(key, func(b []byte) []byte { row = b; return b })
		for _, value := range [][]byte{row, asLegacyRow(row)} {
			for bit := range 8 * len(value) {
				flipped := bytes.Clone(value)
				flipped[bit/8] ^= 1 << (bit % 8)
				if gate.ReadsAsLive(key, flipped) {
					t.Fatalf("the grant is live with bit %d flipped in %q", bit, value)
				}
			}
		}
		s.editRow(key, func(b []byte) []byte { return bytes.Replace(b, []byte("\x67revoked"), []byte("\x60"), 1) })
		s.wantReason(grant.Revoked, s.read(shop))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, g)))
		s.equal(len(must(s.holder().Holder(ctx)).Grants), 2)
		s.wantReason("", s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error { return tx.Delete(key) })) // as a flip in the key would
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, g)))

		s.wantReason("", s.vault.Gate.Block(ctx, s.alice.ID, true))
		s.editRow("a/"+string(s.alice.ID), func(b []byte) []byte { return bytes.Replace(b, []byte("Blocked\xf5"), []byte("Blocked\xf4"), 1) })
		s.equal(s.read(s.shopSession(other)) != nil, true)
		s.wantReason("", s.vault.Gate.Block(ctx, s.alice.ID, false))
		s.wantReason("", s.read(s.shopSession(other)))
	})
}
