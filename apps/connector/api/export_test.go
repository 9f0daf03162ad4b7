package api_test

import (
	"context"
	"encoding/csv"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/connector/export"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// exportTo returns the settings for exporting all purchases to a new temporary file.
func (s *fixture) exportTo(name string) export.Config {
	sh, _ := shape.Find("purchase")
	return export.Config{
		API:       s.url,
		Secret:    "shop",
		Transport: s.Transport,
		Shape:     sh,
		File:      filepath.Join(s.TempDir(), name),
		CSV:       strings.HasSuffix(name, ".csv"),
	}
}

// An export is interrupted, and then resumed while a vault fails. In the end it must contain each record exactly once. Each buyer
// has two purchases and one invalid line. Bob gets 600 more purchases, so the CSV has 2 + 602 + 2 rows and a header.
func TestExportResumesWithoutDuplicatesOrGaps(t *testing.T) {
	s := newFixture(t)
	other := s.NewVault(unlimited)
	alice := s.newBuyer(s.vault)
	bob := s.newBuyer(s.vault)
	revoked := s.newBuyer(s.vault)
	late := s.newBuyer(other)
	rogue.Must(revoked.SessionAt(s.vault).Revoke(s.Context(), revoked.grant.Name))
	var many strings.Builder // more data than the export keeps in its memory buffer
	for i := range 600 {
		many.WriteString(strings.Replace(purchase(fmt.Sprint("m", i), "2020-02"), "{", `{"more":"`+strings.Repeat("x", 900)+`",`, 1))
	}

	s.put(bob, "purchase/2020-02.own.ndjson", many.String())
	for _, name := range []string{"all.ndjson", "all.csv"} {
		config := s.exportTo(name)

		// First run: the other vault hangs partway through its customer's files. The run is interrupted once the other three
		// customers are done.
		ctx, interrupt := context.WithCancel(s.Context())
		intercept(other, futureMonth+".own", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		config.Progress = func(done, _ int) {
			if done == 3 {
				if _, err := export.Run(ctx, config); err == nil || !strings.Contains(err.Error(), "another export is writing") {
					t.Errorf("concurrent export: got %v, want a refusal", err)
				}
				interrupt()
			}
		}

		if r, err := export.Run(ctx, config); !errors.Is(err, context.Canceled) || r.Customers != 2 || r.Finished {
			t.Fatalf("interrupted run: got %+v, %v, want 2 customers, unfinished, and context.Canceled", r, err)
		}
		config.Progress = nil
		for _, path := range []string{config.File, config.File + export.ProgressFileSuffix} { // simulate a torn write
			rogue.Must(0, os.WriteFile(path, append(rogue.Must(os.ReadFile(path)), "99 0 did:dca"...), 0o600))
		}

		// Second run: the other vault fails.
		intercept(other, futureMonth+".own", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
		r := rogue.Must(export.Run(s.Context(), config))
		unread := map[*holder]export.SkippedCustomer{}
		for _, u := range r.Skipped {
			if u.Customer == late.ID {
				unread[late] = u
			} else {
				unread[revoked] = u
			}
		}

		if r.Finished || len(r.Skipped) != 2 {
			t.Errorf("%s, second run: got %+v, want it unfinished with 2 unread customers", name, r)
		}
		if got := unread[late]; got.Reason != vault.Unreachable || !got.Retryable {
			t.Errorf("%s, customer at the failing vault: got %+v, want unreachable and a retry", name, got)
		}
		if got := unread[revoked]; got.Reason != grant.Revoked || got.Retryable {
			t.Errorf("%s, customer who revoked: got %+v, want revoked and no retry", name, got)
		}

		// Third run: the other vault works again.
		other.SetHandler(other.Gate)
		if r = rogue.Must(export.Run(s.Context(), config)); !r.Finished || r.Customers != 3 || r.Records != 2 || r.BadLines != 1 {
			t.Errorf("third run: got %+v, want it finished with 3 customers, 2 new records and 1 bad line", r)
		}

		text := string(rogue.Must(os.ReadFile(config.File)))
		for h, n := range map[*holder]int{alice: 2, bob: 602, late: 2, revoked: 0} {
			if got := strings.Count(text, string(h.ID)); got != n {
				t.Errorf("%s: %d records of a customer, want %d", name, got, n)
			}
		}

		if config.CSV {
			rows := rogue.Must(csv.NewReader(strings.NewReader(text)).ReadAll())
			if len(rows) != 607 || rows[0][0] != "\ufeffdcann_customer" {
				t.Errorf("got %d CSV rows with the header %q, want 607 and dcann_customer first", len(rows), rows[0])
			}
		}

		for line := range strings.Lines(text) {
			if !config.CSV && !jsontext.Value(line).IsValid() {
				t.Fatalf("got the line %q, want valid JSON", line)
			}
		}

		if left := rogue.Must(os.ReadDir(filepath.Dir(config.File))); len(left) != 1 {
			t.Errorf("the directory has %v, want only the export", left)
		}
	}
}

// An export resumes a file only if the file is the unedited output of an unfinished export. The test makes a vault fail, so that
// the first run stays unfinished.
func TestExportResumesOnlyItsOwnUnfinishedFile(t *testing.T) {
	s := newFixture(t)
	s.newBuyer(s.vault)
	down := s.NewVault(unlimited)
	s.newBuyer(down)
	down.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	config := s.exportTo("all.ndjson")
	rogue.Must(export.Run(s.Context(), config))

	expectRefusal := func(c export.Config, part string) {
		t.Helper()
		before := string(rogue.Must(os.ReadFile(c.File)))
		if _, err := export.Run(s.Context(), c); err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want %q", err, part)
		}
		if string(rogue.Must(os.ReadFile(c.File))) != before {
			t.Errorf("%s: the file has changed", part)
		}
	}

	narrower, wrongSecret := config, config
	narrower.Months.From = "2026-01"
	wrongSecret.Secret = "other"
	expectRefusal(narrower, "another export")
	expectRefusal(wrongSecret, "secret")

	edited := strings.Replace(string(rogue.Must(os.ReadFile(config.File))), "Green", "Black", 1)
	rogue.Must(0, os.WriteFile(config.File, []byte(edited), 0o600))
	expectRefusal(config, "was changed")

	rogue.Must(0, os.Remove(config.File+export.ProgressFileSuffix))
	expectRefusal(config, "exists")
}

func TestExportStopsCallingDeadVault(t *testing.T) {
	s := newFixture(t)
	for range 2 * export.WorkersPerVault {
		s.admit(s.newHolder(s.vault, withShapes), "shop", "purchases")
	}
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	r := rogue.Must(export.Run(s.Context(), s.exportTo("all.csv")))
	if len(r.Skipped) != 2*export.WorkersPerVault || r.Finished || !strings.Contains(fmt.Sprint(r.Skipped), "not tried") {
		t.Errorf("got the report %+v, want all %d customers unread, some of them not tried", r, 2*export.WorkersPerVault)
	}
}
