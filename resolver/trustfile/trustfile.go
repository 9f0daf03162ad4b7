// Package trustfile reloads the trust file of a server or of "dcann watch". The file changes when a registry is restored or gets
// a new key. Such a change must not require a restart of the program.
package trustfile

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// File is a trust file that is read again when it changes. It is safe for concurrent use.
type File struct {
	watched *pemfile.WatchedFile[content]
	unknown sync.Map // country -> unknownLog
}

type content struct {
	signers *proof.Trust
	pinned  resolver.Trust
}

// NodeURLsFunc returns the node URLs to pass to resolver.Pinned for a parsed trust file.
type NodeURLsFunc func(*proof.Trust) []string

// Open reads the trust file at path. An empty path is treated as a file that lists no logs. Pass a nil NodeURLsFunc if the node
// URLs come from a root zone.
func Open(path string, nodeURLs NodeURLsFunc) (*File, error) {
	watched, err := pemfile.Watch(path, func() (content, error) { return read(path, nodeURLs) })
	if err != nil {
		return nil, err
	}
	return &File{watched: watched}, nil
}

func read(path string, nodes NodeURLsFunc) (c content, _ error) {
	if path == "" {
		return content{signers: new(proof.Trust)}, nil
	}

	text, err := input.ReadTrustFile(path)
	if err != nil {
		return c, err
	}
	c.signers, err = proof.ParseTrust(text)
	if err != nil || nodes == nil {
		return c, err
	}

	c.pinned, err = resolver.Pinned(text, nodes(c.signers)...)
	return c, err
}

// Trust returns the parsed trust file. It returns the same pointer until the file changes.
func (f *File) Trust() *proof.Trust { return f.watched.Value().signers }

// Registry implements resolver.Trust. Call it only if Open was given both a path and a NodeURLsFunc.
func (f *File) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	return f.watched.Value().pinned.Registry(ctx, country)
}

// OverrideSigners overrides the signers that the root zone requires. Unlike resolver.Demanding, it lets the signers change over
// time. Pass a function such as File.Trust.
func OverrideSigners(zone resolver.Federation, signers func() *proof.Trust) resolver.Federation {
	return &overridingFederation{Federation: zone, signers: signers}
}

type overridingFederation struct {
	resolver.Federation
	signers func() *proof.Trust
	current atomic.Pointer[combined]
}

// combined is the cached result of resolver.Demanding for one version of the signers.
type combined struct {
	resolver.Trust
	signers *proof.Trust
}

func (d *overridingFederation) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	old := d.current.Load()
	if signers := d.signers(); old == nil || old.signers != signers {
		d.current.CompareAndSwap(old, &combined{resolver.Demanding(d.Federation, signers), signers})
	}
	return d.current.Load().Registry(ctx, country)
}
