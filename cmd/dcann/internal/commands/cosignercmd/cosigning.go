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

// cosigning is what the roles of a witness and an auditor share: a key with its name, and the logs to cosign.
type cosigning struct {
	key, name string
	zoneFlags program.ZoneFlags

	// Load sets these. With a trust file, zone is unused. Without a key, cosigner is nil.
	cosigner *witness.Cosigner
	file     *pemfile.Watched[*proof.Trust] // nil under a root zone
	zone     federation.Config
}

func (p *cosigning) Add(s *settings.Settings) {
	f := s.Flags
	s.AddNetwork()
	settings.AddPassphrase(f)
	p.zoneFlags.Add(f)
	f.StringVar(&p.key, "key", "", "Ed25519 cosigning key; use it for nothing else (dcann key new)")
	f.StringVar(&p.name, "name", "", "key name: your host name and an optional path, such as example.org/witness")
	f.StringVar(&s.Session.TrustFile, "trust", "", "trust `file` with the logs (DCANN_TRUST; default: the wallet's trust.txt)")
	settings.Annotate(f, settings.IsPath, "key", "trust", "zone-root")
}

func (p *cosigning) loadKey(a *program.Session) error {
	key, err := a.Keyring().Key(p.key)
	if err == nil {
		p.cosigner, err = witness.NewCosigner(p.name, key)
	}
	return program.ConfigError(err)
}

// loadOwnKey is loadKey for the server.
func (p *cosigning) loadOwnKey(s *settings.Settings) error {
	if err := p.loadKey(s.Session); err != nil {
		return err
	}
	s.SignsAs(p.cosigner.Key(), p.key)
	return nil
}

// logDirs matches the directories of witness.MakeDir.
var logDirs = strings.Repeat("[0-9a-f]", 8) + "*"

// loadZone returns program.ErrNoZone if the settings name no root zone.
func (p *cosigning) loadZone(s *settings.Settings) (err error) {
	p.zone, err = settings.LoadZone(s.Session, &p.zoneFlags)
	return err
}

func (p *cosigning) cosignerEnv(env *settings.Env) cosigner.Env {
	return cosigner.Env{Data: env.Service.Data, Cosigner: p.cosigner, Marker: env.Marker, TrustFile: p.file, Zone: p.zone,
		Now: env.Session.Now, Log: env.Log, Metrics: env.Metrics}
}
