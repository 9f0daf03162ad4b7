package watchercmd

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry/proof"
)

// cosigning is what the roles of a witness and an auditor share: a key with its name, and the logs to cosign.
type cosigning struct {
	key, name string
	zoneFlags program.ZoneFlags

	// Load sets these. With a trust file, zone is unused. Without a key, cosigner is nil.
	cosigner *witness.Cosigner
	trust    *proof.Trust
	zone     federation.Config

	file    *pemfile.Watched[*proof.Trust] // nil under a root zone
	refused atomic.Pointer[error]          // why the file's new content is not in use

	*settings.Env              // set by Open
	following     *zoneWitness // nil with a trust file
	watched       watchedLogs
	budget        auditstore.Budget // of an auditor's states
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

// tookUp records that the witness cosigns these logs, each of which has its directory by now.
func (p *cosigning) tookUp(trust *proof.Trust) {
	p.watched.setLogs(trust)
	if p.cosigner != nil && slices.ContainsFunc(trust.Logs(), func(log proof.Log) bool { return !log.Country.UserAssigned() }) {
		p.Marker.Write(p.Log)
	}
}

// loadZone returns program.ErrNoZone if the settings name no root zone.
func (p *cosigning) loadZone(s *settings.Settings) (err error) {
	p.zone, err = settings.LoadZone(s.Session, &p.zoneFlags)
	return err
}

// open opens the witness. c needs only Trust, Approve and Untrusted.
func (p *cosigning) open(c witness.Config) (*witness.Witness, *server.Parts, error) {
	c.Data = p.Service.Data
	c.Now = p.Session.Now
	c.Log = p.Log
	c.Cosigner = p.cosigner
	w, err := witness.Open(c)
	if err != nil {
		return nil, nil, err
	}
	p.tookUp(c.Trust)
	p.Metrics.MustRegister(metric.Func(w.Collect), metric.Func(p.watched.collect))
	return w, &server.Parts{Public: w.Handler(), Checks: p.checks,
		Describe: func(r *server.Addresses) { r.Key = w.Key() }}, nil
}
