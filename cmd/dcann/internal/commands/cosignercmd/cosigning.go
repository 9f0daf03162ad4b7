package cosignercmd

import (
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/cosigner"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry/proof"
)

// The type cosigning holds the settings that witnesses and auditors share: the key, its name, and the logs to cosign.
type cosigning struct {
	key, name string
	zoneFlags program.ZoneFlags

	// Load sets these fields. The zone is unused if there is a trust file, and the cosigner is nil if there is no key.
	cosigner *witness.Cosigner
	file     *pemfile.WatchedFile[*proof.Trust] // the trust file; nil if a root zone is used
	zone     federation.Config
}

func (p *cosigning) Add(s *settings.Settings) {
	f := s.Flags
	s.AddNetworkFlags()
	settings.AddPassphraseFlag(f)
	p.zoneFlags.AddTo(f)
	f.StringVar(&p.key, "key", "", "Ed25519 cosigning key; use it for nothing else (dcann key new)")
	f.StringVar(&p.name, "name", "", "key name: your host name and an optional path, such as example.org/witness")
	f.StringVar(&s.Session.TrustFile, "trust", "", "trust `file` with the logs (DCANN_TRUST; default: the wallet's trust.txt)")
	settings.AnnotateFlags(f, settings.IsPath, "key", "trust", "zone-root")
}

func (p *cosigning) loadKey(a *program.Session) error {
	key, err := a.Keyring().LoadSigner(p.key)
	if err == nil {
		p.cosigner, err = witness.NewCosigner(p.name, key)
	}
	return program.ClassifyConfigError(err)
}

// loadOwnKey calls loadKey, and then configures the marker file that records that a server has run with this key before.
func (p *cosigning) loadOwnKey(s *settings.Settings) error {
	if err := p.loadKey(s.Session); err != nil {
		return err
	}
	s.SetPreviousRunMarker(p.cosigner.Key(), p.key)
	return nil
}

// logDirs is a glob that matches the per-log directories created by witness.MakeLogDir.
var logDirs = strings.Repeat("[0-9a-f]", 8) + "*"

// loadZone loads the root zone settings. It returns program.ErrNoZone if there are none.
func (p *cosigning) loadZone(s *settings.Settings) (err error) {
	p.zone, err = settings.LoadZoneConfig(s.Session, &p.zoneFlags)
	return err
}

func (p *cosigning) cosignerEnv(env *settings.ServerEnv) cosigner.Env {
	return cosigner.Env{Data: env.Service.Data, Cosigner: p.cosigner, Marker: env.Marker, TrustFile: p.file, Zone: p.zone,
		Now: env.Session.Now, Log: env.Log, Metrics: env.Metrics}
}
