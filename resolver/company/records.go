package company

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// This file reads structured records from a holder's vault. A shape is a standard format of records, such as "purchase". The
// records are JSON lines, in files whose names give the shape, the month and the source. A file may end with the signature of the
// company that wrote it. The files are stored in strands. A strand is a folder in the vault, and a grant covers some of those
// folders.

// MaxRecordFile is the maximum size of a record file in bytes, for both reading and appending. A reader holds one whole file in
// memory, because the signature is in the file's last line.
const MaxRecordFile = 16 << 20

// fileTimeout limits the download of one record file.
const fileTimeout = 2 * time.Minute

// Months is an inclusive range of months, in the form 2026-03. An empty bound means no limit. The range is ignored for
// shapes without dates.
type Months struct{ From, To string }

// Check validates the format and order of the months. The error's reason is vault.Invalid.
func (m Months) Check() error {
	for _, month := range []string{m.From, m.To} {
		if month != "" && !grant.ValidMonth(month) {
			return grant.Errorf(vault.Invalid, "month %.20q: expected one such as 2026-03", month)
		}
	}
	if m.To != "" && m.From > m.To {
		return grant.Errorf(vault.Invalid, "the range of months from %s to %s is reversed: the earlier month must come first",
			m.From, m.To)
	}
	return nil
}

func (m Months) has(month string) bool { return month >= m.From && (m.To == "" || month <= m.To) }

// prefix returns the common prefix of m.From and m.To, which every month in the range shares.
func (m Months) prefix() string {
	n := 0
	for n < min(len(m.From), len(m.To)) && m.From[n] == m.To[n] {
		n++
	}
	return m.From[:n]
}

// RecordFile holds the valid records of one file in a vault.
type RecordFile struct {
	Name   string // relative to the strand
	Month  string // empty for a shape without dates
	Source string // comes from the file name, which the holder chooses; not verified

	// Records are JSON objects that match the shape. They may have extra fields, but no duplicate fields.
	Records  [][]byte
	Bad      int // lines skipped because they do not match the shape or the file's month
	Repeated int // lines skipped because they repeat an earlier line signed by Signer

	// Signer is the company whose signature on the file is currently valid. If Signer is empty and Fault is nil, the
	// file is unsigned.
	Signer registry.ID
	// Fault explains why the file's signature is invalid. The error's reason comes from shape.Signature.Verify.
	Fault error
}

// Signature returns the status of the file's signature: "valid", "none", "void" (invalid), or "unchecked" if the signer's record
// cannot be verified at the moment.
func (f *RecordFile) Signature() string {
	switch grant.ReasonOf(f.Fault) {
	case grant.CountryUnreachable, grant.CountrySuspended, grant.Unverifiable:
		return "unchecked"
	}
	switch {
	case f.Fault != nil:
		return "void"
	case f.Signer != "":
		return "valid"
	}
	return "none"
}

// Records yields the record files of a shape, oldest month first. Each file is read on demand. All reads of a strand within an
// hour count as one access to the holder's data. To resume after an error, start again from the Month of the last file. Records
// waits if the vault rate-limits its requests.
//
// An error ends the sequence. A file that is corrupt or larger than MaxRecordFile is skipped, and its error is yielded last.
// Records fails with grant.OutsideGrant if the grant does not cover the shape, or if the grant's first month is after months.To.
func (a *Access) Records(ctx context.Context, shapeName string, months Months) iter.Seq2[*RecordFile, error] {
	return func(yield func(*RecordFile, error) bool) {
		if err := a.records(ctx, shapeName, months, func(f *RecordFile) bool { return yield(f, nil) }); err != nil {
			yield(nil, err)
		}
	}
}

func (a *Access) records(ctx context.Context, shapeName string, months Months, yield func(*RecordFile) bool) error {
	if err := months.Check(); err != nil {
		return err
	}

	sh, locations, err := a.locationsOf(ctx, shapeName)
	if err != nil {
		return err
	}
	files, err := a.recordFiles(ctx, sh, locations, months)
	if err != nil {
		return err
	}

	r := recordReader{company: a.company, shape: sh, passport: a.Grant().Iss, signers: map[registry.ID]*signer{}}
	var leftOut error
	for _, f := range files {
		content, err := a.readRecordFile(ctx, f.location, f.Name)
		switch {
		case errors.Is(err, vault.NotFound): // the holder deleted the file after it was listed
		case errors.Is(err, vault.Damaged), errors.Is(err, vault.TooLarge):
			leftOut = cmp.Or(leftOut, err)
		case err != nil:
			return err
		case !yield(r.parse(ctx, f.RecordFile, content)):
			return nil
		}
	}
	return leftOut
}

// locationsOf returns the named shape and the Locations that may contain its files. On success there is at least one
// location.
func (a *Access) locationsOf(ctx context.Context, shapeName string) (_ shape.Shape, locations []string, _ error) {
	sh, ok := shape.Find(shapeName)
	if !ok {
		return sh, nil, grant.Errorf(vault.Invalid, "there is no shape %.40q: "+
			"dcann shape list shows the known shapes (record formats)", shapeName)
	}

	g := a.Grant()
	shapeExcluded := g.Shapes != nil && !slices.Contains(g.Shapes, sh.Name)
	if !slices.Contains(g.Class, sh.Class) || shapeExcluded {
		return sh, nil, grant.Errorf(grant.OutsideGrant, "the grant does not cover records of the shape %s: "+
			"request a grant that does", sh.Name)
	}

	s, err := a.current(ctx, nil)
	if err != nil {
		return sh, nil, err
	}

	for _, path := range s.usable {
		// If the vault does not report a strand's data classes, assume that the strand may contain any class.
		if classes := s.classes[path]; classes == nil || slices.Contains(classes, sh.Class) {
			locations = append(locations, s.location(path))
		}
	}
	if locations == nil {
		return sh, nil, grant.Errorf(grant.StrandGone, "the grant currently covers no strand for records of the shape %s", sh.Name)
	}
	return sh, locations, nil
}

// listedFile is a record file that was listed but not yet downloaded.
type listedFile struct {
	RecordFile
	location string
}

// recordFiles lists the shape's record files for the months m, sorted by name and therefore by month.
func (a *Access) recordFiles(ctx context.Context, sh shape.Shape, locations []string, m Months) (files []listedFile, _ error) {
	m.From = max(m.From, a.Grant().Since) // the field Since is the grant's first month
	if !sh.Dated {
		m = Months{}
	}
	if m.To != "" && m.From > m.To {
		return nil, grant.Errorf(grant.OutsideGrant,
			"the requested months end with %s, but the grant covers only records from %s on",
			m.To, m.From)
	}

	for _, location := range locations {
		var items []vault.Item
		err := a.retrying(ctx, location, func(s *vault.Session, path string) (err error) {
			items, err = s.FilesWithPrefix(ctx, path, sh.Name+"/"+m.prefix())
			return err
		})
		if err != nil && !errors.Is(err, vault.NotFound) {
			return nil, err
		}
		for _, item := range items {
			if name, ok := shape.ParseName(item.Name); ok && m.has(name.Month) {
				files = append(files, listedFile{RecordFile{Name: item.Name, Month: name.Month, Source: name.Source}, location})
			}
		}
	}

	slices.SortStableFunc(files, func(a, b listedFile) int { return cmp.Compare(a.Name, b.Name) })
	return files, nil
}

func (a *Access) readRecordFile(ctx context.Context, location, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, fileTimeout)
	defer cancel()

	var content bytes.Buffer
	read := func(s *vault.Session, path string) error {
		answer, err := s.Get(ctx, path, name)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		content.Reset() // an earlier attempt may have read a part
		_, err = content.ReadFrom(io.LimitReader(answer.Body, MaxRecordFile+1))
		switch {
		case err != nil && grant.ReasonOf(err) == "":
			return grant.Errorf(vault.Unreachable, "the vault's response is incomplete: %v", err)
		case content.Len() > MaxRecordFile:
			return grant.Errorf(vault.TooLarge, "the file was skipped because it has more than %d MiB", MaxRecordFile>>20)
		}
		return err
	}

	err := retry.Run(ctx, whileRateLimited, func() error { return a.retrying(ctx, location, read) })
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return content.Bytes(), nil
}

// whileRateLimited is a policy that retries until a rate limit ends. Reading many small files can trigger such a limit.
var whileRateLimited = retry.Policy{For: retry.Forever, First: 100 * time.Millisecond, If: func(err error) (bool, time.Duration) {
	refusal, ok := errors.AsType[*grant.Error](err)
	if !ok || refusal.Reason != vault.RateLimited {
		return false, 0
	}
	return true, min(refusal.RetryAfter, time.Minute) // a proxy may set Retry-After to years
}}
