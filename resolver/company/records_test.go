package company_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// purchase returns a valid record of the shape "purchase".
func purchase(id, month string) []byte {
	return fmt.Appendf(nil, `{"id":%q,"orderDate":"%s-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50",`+
		`"priceCurrency":"EUR"}`, id, month)
}

// grantAccess gives a company a grant for Alice's purchases since 2026-01, and returns the company's Access. If the edit function
// is not nil, it changes the grant before signing.
func (s *scene) grantAccess(to gatetest.Organisation, edit func(*grant.Content)) *company.Access {
	content := s.DraftGrant(s.vault, to, s.path)
	content.Actions = []grant.Action{grant.Read, grant.Append}
	content.Shapes = []string{"purchase"}
	content.Since = "2026-01"
	if edit != nil {
		edit(&content)
	}

	c := company.New(to.Signer, s.NewResolver(), company.Options{})
	s.Cleanup(c.Close)
	return rogue.Must(c.Resume(s.Context(), s.alice.GiveGrant(s.vault, content)))
}

// put stores a file of purchases as Alice. Record files are named MONTH.SOURCE.ndjson.
func (s *scene) put(name string, lines ...[]byte) {
	s.noError(s.alice.SessionAt(s.vault).Put(s.Context(), s.path, "purchase/"+name, upload(string(bytes.Join(lines, []byte("\n"))))))
}

func (s *scene) download(name string) []byte {
	answer := rogue.Must(s.alice.SessionAt(s.vault).Get(s.Context(), s.path, name))
	defer answer.Body.Close()
	return rogue.Must(io.ReadAll(answer.Body))
}

// wantRecords reads the purchases of the months m, and compares the files with want. If a reason is given, the files must be
// followed by an error with that reason. Each file is written as "MONTH SOURCE [IDS] BAD/REPEATED SIGNATURE:SIGNER-OR-FAULT",
// where BAD and REPEATED count skipped lines.
func (s *scene) wantRecords(a *company.Access, m company.Months, reason grant.Reason, want ...string) {
	s.Helper()
	var got []string
	var failed error
	for f, err := range a.Records(s.Context(), "purchase", m) {
		failed = err
		if err != nil {
			continue
		}
		var ids []string
		for _, record := range f.Records {
			id := strings.Split(string(record), `"`)[3] // a record begins with {"id":"
			ids = append(ids, id)
		}

		source, _, _ := strings.Cut(f.Source, "-")
		got = append(got, fmt.Sprintf("%s %s %s %d/%d %s:%s%s", f.Month, source, ids, f.Bad, f.Repeated, f.Signature(),
			strings.Replace(string(f.Signer), string(s.shop.ID), "shop", 1), string(grant.ReasonOf(f.Fault))))
	}

	s.wantReason(reason, failed)
	if !slices.Equal(got, want) {
		s.Errorf("records of %+v: got %q, want %q", m, got, want)
	}
}

var allMonths company.Months

// A file that a company appends has the source "added" and carries the company's signature, while the holder's own files are
// unsigned. The signature stays valid when the files move to another vault.
func TestRecordSignaturesSurviveVaultMove(t *testing.T) {
	s := newScene(t)
	shop := s.grantAccess(s.shop, nil)
	reader := s.grantAccess(s.NewCompany(nil), nil)
	s.put("2026-02.amazon.ndjson", purchase("hers", "2026-02"))
	receipts := rogue.Must(shop.AppendRecords(t.Context(), "purchase",
		purchase("b", "2026-03"), purchase("a", "2026-02"), purchase("c", "2026-03")))
	want := []string{"2026-02 added [a] 0/0 valid:shop", "2026-02 amazon [hers] 0/0 none:", "2026-03 added [b c] 0/0 valid:shop"}
	s.wantRecords(reader, allMonths, "", want...)
	if len(receipts) != 2 {
		t.Errorf("got %d receipts, want one for each month", len(receipts))
	}

	// Alice copies her files to another vault, and moves both grants there.
	other := s.NewVault(nil)
	path := s.addStrand(s.alice, other)
	for _, item := range rogue.Must(s.alice.SessionAt(s.vault).Files(t.Context(), s.path)) {
		s.noError(s.alice.SessionAt(other).Put(t.Context(), path, item.Name, upload(string(s.download(item.Name)))))
	}
	s.replace(shop.Grant(), s.vault, other, path)
	s.replace(reader.Grant(), s.vault, other, path)
	s.noError(errOf(shop.AppendRecords(t.Context(), "purchase", purchase("d", "2026-04"))))
	s.wantRecords(reader, allMonths, "", append(want, "2026-04 added [d] 0/0 valid:shop")...)
}

// The JavaScript and Python libraries run the same test vectors.
func TestRecordLinesWithInvalidUnicodeAreSkipped(t *testing.T) {
	var vectors []struct{ About, Line, Name string }
	s := newScene(t)
	s.noError(json.Unmarshal(rogue.Must(os.ReadFile("testdata/records.json")), &vectors))

	var lines [][]byte
	var want []string
	for _, v := range vectors {
		var line []byte
		for _, character := range v.Line {
			line = append(line, byte(character))
		}
		lines = append(lines, line)
		if v.Name != "" {
			want = append(want, v.Name)
		}
	}
	s.put("2026-03.own.ndjson", lines...)

	var got []string
	skipped := 0
	for f, err := range s.grantAccess(s.shop, nil).Records(t.Context(), "purchase", allMonths) {
		s.noError(err)
		skipped += f.Bad
		for _, text := range f.Records {
			var record struct{ Name string }
			s.noError(json.Unmarshal(text, &record))
			got = append(got, record.Name)
		}
	}
	if len(got) == 0 || !slices.Equal(got, want) || skipped != len(vectors)-len(want) {
		t.Errorf("got the names %q and %d skipped lines, want %q and %d", got, skipped, want, len(vectors)-len(want))
	}
}

func TestReadingAllRecordsCountsAsOneAccess(t *testing.T) {
	s := newScene(t)
	a := s.grantAccess(s.shop, func(c *grant.Content) { c.Frequency = registry.Frequency{N: 1, Per: 30} })

	// Store five files: one from before the grant's first month, one with three bad lines, one that is too large, a valid one,
	// and one that is not a record file.
	s.put("2025-12.amazon.ndjson", purchase("old", "2025-12"))
	s.put("2026-01.amazon.ndjson", append(append([]byte("\ufeff"), purchase("a", "2026-01")...), '\r'), nil, []byte("{"),
		purchase("late", "2026-02"), bytes.Replace(purchase("twice", "2026-01"), []byte(`"name"`), []byte(`"price":1,"name"`), 1),
		purchase("b", "2026-01"))
	s.put("2026-02.large.ndjson", make([]byte, company.MaxRecordFile+1))
	s.put("2026-03.amazon.ndjson", purchase("c", "2026-03"))
	s.put("notes.txt", purchase("d", "2026-03"))
	january := "2026-01 amazon [a b] 3/0 none:"
	march := "2026-03 amazon [c] 0/0 none:"

	// The grant allows one access a month, and all of these reads together count as a single access.
	s.wantRecords(a, allMonths, vault.TooLarge, january, march)
	s.wantRecords(a, company.Months{From: "2026-03"}, "", march)
	s.wantRecords(a, company.Months{From: "2026-01", To: "2026-01"}, "", january)
	s.wantRecords(a, company.Months{From: "2026-3"}, vault.Invalid)
	s.wantReason(grant.TooFrequent, errOf(a.AppendRecords(t.Context(), "purchase", purchase("e", "2026-03"))))
	s.wantRecords(a, company.Months{To: "2025-12"}, grant.OutsideGrant)

	// If a grant names no shapes and no first month, the company can read all months, but cannot append records.
	whole := s.grantAccess(s.NewCompany(nil), func(c *grant.Content) {
		c.Shapes = nil
		c.Since = ""
	})

	s.wantRecords(whole, company.Months{To: "2025-12"}, "", "2025-12 amazon [old] 0/0 none:")
	s.wantReason(grant.OutsideGrant, errOf(whole.AppendRecords(t.Context(), "purchase", purchase("e", "2026-03"))))

	// A rate-limited read is retried, and a damaged file does not prevent the other files from being read.
	var limited atomic.Bool
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "2026-03.amazon.ndjson") && !limited.Swap(true) {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		if strings.HasSuffix(r.URL.Path, "2026-01.amazon.ndjson") {
			w.Header().Set(vault.HeaderGate, "1")
			w.Header().Set(vault.HeaderDigest, vault.FormatDigest(make([]byte, 32)))
			_, _ = w.Write(purchase("damaged", "2026-01"))
			return
		}
		s.vault.Gate.ServeHTTP(w, r)
	}))
	s.wantRecords(a, allMonths, vault.Damaged, march)
}

func TestNothingIsAppendedUnlessAllRecordsAreValid(t *testing.T) {
	s := newScene(t)
	a := s.grantAccess(s.shop, nil)
	good := purchase("a", "2026-01")
	s.wantRecords(a, allMonths, "")

	// The whole call fails if one record is invalid or outside the grant.
	s.wantReason(vault.Invalid, errOf(a.AppendRecords(t.Context(), "purchase", good, []byte(`{"id":"b"}`))))
	s.wantReason(vault.Invalid, errOf(a.AppendRecords(t.Context(), "purchase", good, slices.Concat(good, []byte("\n"), good))))
	s.wantReason(grant.OutsideGrant, errOf(a.AppendRecords(t.Context(), "purchase", good, purchase("b", "2025-12"))))
	s.wantReason(grant.OutsideGrant, errOf(a.AppendRecords(t.Context(), "listening", good)))
	s.wantRecords(a, allMonths, "")

	// Indented JSON is accepted.
	s.noError(errOf(a.AppendRecords(t.Context(), "purchase", bytes.ReplaceAll(good, []byte(","), []byte(",\n  ")))))
	s.wantRecords(a, allMonths, "", "2026-01 added [a] 0/0 valid:shop")
}

func TestPurchaseRecordsDoNotAccessEmailStrand(t *testing.T) {
	s := newScene(t)
	email, _ := shape.Find("email")
	s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, email.Class)
	s.shop.PublishChanges()
	s.shop.PublishAccreditation(registry.OrgActive, 1)
	path := s.alice.AddStrand(s.vault, "email", registry.Granted, email.Class).Strand.Path
	s.noError(s.alice.SessionAt(s.vault).Put(t.Context(), path, "email/current.ndjson", upload(string(email.Example()))))

	a := s.grantAccess(s.shop, func(c *grant.Content) {
		c.Paths = []string{path, s.path}
		c.Class = append(c.Class, email.Class)
		c.Shapes = append(c.Shapes, "email")
	})

	// Appending and reading purchases produces no receipt for the email strand.
	s.noError(errOf(a.AppendRecords(t.Context(), "purchase", purchase("a", "2026-01"))))
	s.wantRecords(a, allMonths, "", "2026-01 added [a] 0/0 valid:shop")
	for r, err := range s.company.Receipts(t.Context(), s.vault.ID, "") {
		s.noError(err)
		if r.Path == path {
			t.Errorf("got a receipt %q for the email strand, want none", r.Event)
		}
	}

	var addresses [][]byte
	for f, err := range a.Records(t.Context(), "email", company.Months{From: "2026-01", To: "2026-02"}) {
		s.noError(err)
		addresses = append(addresses, f.Records...)
	}

	if len(addresses) != 1 {
		t.Errorf("email records: got %q, want one", addresses)
	}
	s.wantReason(grant.OutsideGrant, errOf(a.AppendRecords(t.Context(), "email", email.Example())))
}

// Altering a signed file voids its signature. In an exact copy, the records are skipped as repeated.
func TestCopiedOrAlteredRecordFilesAreDetected(t *testing.T) {
	s := newScene(t)
	a := s.grantAccess(s.shop, nil)
	signed := s.download(rogue.Must(a.AppendRecords(t.Context(), "purchase", purchase("a", "2026-01")))[0].File)
	s.put("2026-01.changed.ndjson", bytes.Replace(signed, []byte("4.50"), []byte("9.50"), 1))
	s.put("2026-01.copy.ndjson", signed)
	s.wantRecords(a, allMonths, "", "2026-01 added [a] 0/0 valid:shop", "2026-01 changed [a] 0/0 void:false-signature",
		"2026-01 copy [] 0/1 valid:shop")

	// The signature is void in another holder's vault.
	s.alice = s.NewPassport()
	s.path = s.addStrand(s.alice, s.vault)
	s.put("2026-01.added-1.ndjson", signed)
	s.wantRecords(s.grantAccess(s.shop, nil), allMonths, "", "2026-01 added [a] 0/0 void:false-signature")
}

// A file's signature is valid only while the signing company is active, has the same owner, and has not retired the key. If the
// company's record cannot be verified, the signature is reported as unchecked.
func TestRecordSignatureDependsOnSignerStatus(t *testing.T) {
	s := newScene(t)
	s.noError(errOf(s.grantAccess(s.shop, nil).AppendRecords(t.Context(), "purchase", purchase("a", "2026-01"), purchase("b", "2026-02"))))
	other := s.NewCompany(nil)
	wantSignature := func(signature string) {
		t.Helper()
		s.AdvanceClock(time.Second) // gives the next grant a new ID, and so a new Access with an empty cache
		reader := s.grantAccess(other, nil)
		before := s.LookupCount(s.shop.ID)
		s.wantRecords(reader, allMonths, "", "2026-01 added [a] 0/0 "+signature, "2026-02 added [b] 0/0 "+signature)
		if n := s.LookupCount(s.shop.ID) - before; signature == "valid:shop" && n > 1 {
			t.Errorf("the signer was looked up %d times for two files, want at most once", n)
		}
	}

	// The shop's registry is down, then returns unverifiable responses, and then recovers.
	s.SetLookupFault(s.shop.ID, gatetest.RespondUnavailable)
	wantSignature("unchecked:country-unreachable")
	s.SetLookupFault(s.shop.ID, gatetest.RespondNotFoundWithoutProof)
	wantSignature("unchecked:unverifiable")
	s.SetLookupFault(s.shop.ID, nil)

	wantSignature("valid:shop")

	// The shop is suspended, and then accredited under a new owner (epoch 2).
	s.shop.PublishAccreditation(registry.OrgSuspended, 1)
	wantSignature("void:signer-inactive")
	s.shop.PublishAccreditation(registry.OrgActive, 2)
	wantSignature("void:epoch-changed")
	s.shop.Keys[0].Retired = new(s.Now().Unix()) // the key is retired as stolen after it signed the files
	s.AdvanceClock(time.Minute)
	s.shop.AddKey("sign-2", registry.UseSign, jws.Ed25519)
	wantSignature("void:false-signature")
}
