package proving

import (
	"context"
	"errors"
	"io/fs"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
)

// FindTrustFile reads the first available trust file. It tries --trust, then the wallet's trust file, and then the trust file
// saved with the proof of record id. The id may be empty. FindTrustFile returns cli.ErrNoTrustFile if there is no trust file.
func FindTrustFile(s *program.Session, id registry.ID) (wallet.Trusted, error) {
	if s.TrustFile != "" {
		return LoadTrustFile(s.TrustFile)
	}
	if s.Wallet == "" {
		return wallet.Trusted{}, cli.ErrNoTrustFile
	}

	t, err := LoadTrustFile(s.Wallet.TrustFile())
	if errors.Is(err, fs.ErrNotExist) && id != "" {
		_, pinned := s.Wallet.ProofFiles(id)
		t, err = LoadTrustFile(pinned)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = cli.ErrNoTrustFile
	}
	return t, err
}

func LoadTrustFile(path string) (wallet.Trusted, error) {
	text, err := program.ReadTrustFile(path)
	if err != nil {
		return wallet.Trusted{}, err
	}
	trust, err := proof.ParseTrust(text)
	if err != nil {
		return wallet.Trusted{}, errtag.Usagef("%s: %w", path, err)
	}
	return wallet.Trusted{Trust: trust, Text: text, From: path}, nil
}

// LoadTrustForBundle returns the trust configuration to verify b against: --trust, or else the root zone, or else the wallet's
// trust file.
func LoadTrustForBundle(ctx context.Context, s *program.Session, b *proof.Bundle) (wallet.Trusted, error) {
	if s.TrustFile == "" {
		if t, err := zoneTrust(ctx, s, b); !errors.Is(err, program.ErrNoZone) {
			return t, err
		}
	}
	t, err := FindTrustFile(s, "")
	if errors.Is(err, cli.ErrNoTrustFile) {
		err = wallet.ErrNoTrust
	}
	return t, err
}

// PrefetchTrust starts refreshing the root zone if LoadTrustForBundle will need it. Call it before the command's first request.
func PrefetchTrust(s *program.Session) {
	if s.TrustFile == "" {
		s.StartZoneRefresh()
	}
}

// zoneTrust returns the signers that the root zone requires for b. The returned trust file text also covers the countries that
// the passport has left, so that b can be verified later without the zone.
func zoneTrust(ctx context.Context, s *program.Session, b *proof.Bundle) (wallet.Trusted, error) {
	z, signers, err := FetchZoneAndCheckpointSigners(ctx, s, b.Country())
	if err != nil {
		return wallet.Trusted{}, err
	}

	t := wallet.Trusted{Trust: signers, Text: z.TrustFile(z.Find(b.Country())), From: "the root zone"}
	named := map[registry.Country]bool{b.Country(): true}
	for _, closing := range b.Record.Closings {
		source := z.Find((&proof.Bundle{Log: closing.Log}).Country())
		if source != nil && !named[source.Code] {
			named[source.Code] = true
			t.Text = append(t.Text, source.EverLines()...)
		}
	}

	// A passport may have left this country and returned. The log key that signed its departure may since have been retired, so
	// include the country's former log keys.
	for _, log := range z.Find(b.Country()).Logs {
		if log.Ended && len(b.Record.Closings) > 1 {
			t.Text = append(t.Text, proof.FormerLogLine(log.Key)...)
		}
	}
	return t, nil
}

// FetchZoneAndCheckpointSigners returns the root zone, and the keys that must sign country's checkpoints. It fails if the zone
// has suspended the country, and returns program.ErrNoZone if no zone is configured.
func FetchZoneAndCheckpointSigners(ctx context.Context, s *program.Session, country registry.Country) (*federation.Zone, *proof.Trust, error) {
	f, err := s.AwaitZoneFollower(ctx)
	if err != nil {
		return nil, nil, err
	}
	home, err := f.Registry(ctx, country)
	if e, ok := errors.AsType[*resolver.Error](err); ok {
		err = e.Refusal()
	}
	return f.Zone(), home.Signers, err
}
