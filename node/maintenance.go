package node

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/internal/event"
)

// diskEvery is how often the node checks the free disk space in order to log a shortage.
const diskEvery = 2 * time.Second

// memoryEvery is how often the node checks whether its state has outgrown the memory limit.
const memoryEvery = time.Hour

// The method maintain runs the node's periodic tasks until ctx is done. It watches the free disk space and the memory, and
// reloads the node's certificate.
func (n *Node) maintain(ctx context.Context) {
	disk := time.Tick(diskEvery)
	certificates := time.Tick(httpservice.CertificateCheckInterval)
	memory := time.Tick(memoryEvery)

	watch := diskLog{min: n.config.MinFree}
	var reloads httpservice.CertReloadLogger // suppresses repeated log lines
	var peerWarnings []string
	for {
		select {
		case <-ctx.Done():
			return
		case <-disk:
			n.withSession(func(s *session) { watch.check(s.cluster.Status().FreeDiskBytes, n.log) })
			n.retryMarker()
		case <-certificates:
			n.reloadPeerCertificate(&reloads)
			peerWarnings = n.logPeerWarnings(peerWarnings)
		case <-n.reload:
			reloads = httpservice.CertReloadLogger{} // reset the logger, so that it logs a persistent error again
			n.reloadPeerCertificate(&reloads)
		case <-memory:
			n.withSession(n.checkMemory)
		}
	}
}

// Reload asks the node to check at once whether its certificate, key or CA files have changed. It does not wait
// for the result.
func (n *Node) Reload() {
	n.public.TriggerCertificateReload()
	select {
	case n.reload <- struct{}{}:
	default: // a check is already pending
	}
}

// withSession calls do() with the current session (the open state database and Raft cluster). The session stays open until the
// call returns. While the node opens or reopens its data there is no session, and withSession does nothing.
func (n *Node) withSession(do func(*session)) {
	if s := n.current.Load(); s != nil {
		s.handlers.RunUnlessShutDown(func() { do(s) })
	}
}

// reloadPeerCertificate reloads the certificate for peer connections if its files have changed.
func (n *Node) reloadPeerCertificate(reloads *httpservice.CertReloadLogger) {
	if n.mesh != nil {
		changed, err := n.mesh.ReloadCertificates()
		reloads.LogResult(n.log, "node certificate", changed, err, "file", n.config.NodeCert)
	}
}

// logPeerWarnings logs the current warnings about peer connections, skipping those in the "logged" slice. It returns all current
// warnings.
func (n *Node) logPeerWarnings(logged []string) []string {
	if n.mesh == nil {
		return nil
	}

	var current []string
	report := event.NewReporter(n.log)
	add := func(kind event.Kind, warning string) {
		if warning == "" {
			return
		}
		line := string(kind) + ": " + warning
		current = append(current, line)
		if !slices.Contains(logged, line) {
			report(kind, warning, "listening_at", n.mesh.Addr())
		}
	}

	add(event.PeerPortProblem, n.mesh.CertificateWarning())
	for _, warning := range n.mesh.HealthWarnings() {
		add(event.PeerPortProblem, warning)
	}
	if time.Now().After(n.mesh.CertificateExpiry()) {
		add(event.CertificateExpired, n.mesh.CertificateWarning())
	}
	n.withSession(func(s *session) { add(event.RegistrySplit, s.cluster.SplitBrainWarning()) })
	return current
}
