package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

func (s *story) companyVerifies(ctx context.Context) error {
	s.tell("The company need not trust the node that answered. It has the public key of the\nregistry's log, asks for the proofs of the vault and of the passport, and checks them\non its own machine.")
	var trust bytes.Buffer
	key := filepath.Join(filepath.Dir(s.fleet.nodes[0].config), node.CheckpointKeyFile)
	if err := s.fleet.Dcann(ctx, &trust, "trust", "--key", key, "--origin", proof.Origin(node.TrialLogHost, s.country, 0)); err != nil {
		return err
	}
	if err := s.save("trust.txt", trust.Bytes()); err != nil {
		return err
	}

	if err := s.fetchProof(ctx, s.provider, "vault.json"); err != nil {
		return err
	}
	if err := s.fetchProof(ctx, s.passport, "alice.json"); err != nil {
		return err
	}

	said, err := s.verify(ctx, "vault.json", "alice.json")
	if err != nil {
		return err
	}
	return s.expect(strings.Contains(said, newVaultURL+strandPath), "the proof of the strand's endpoint")
}

func (s *story) alteredProofIsRefused(ctx context.Context) error {
	s.tell("An attacker on the network removes the recovery from the proof.\nThe remaining signatures are valid, and say that the passport is the thief's.")
	text, err := os.ReadFile(filepath.Join(s.dir, "alice.json"))
	if err != nil {
		return err
	}
	b, err := proof.ParseBundle(text)
	if err != nil {
		return err
	}

	b.Record.Entries = b.Record.Entries[:len(b.Record.Entries)-1]
	b.Strands = nil
	if err := s.save("altered.json", b.JSON()); err != nil {
		return err
	}

	_, err = s.verify(ctx, "altered.json")
	return s.expect(errors.Is(err, registry.Unverifiable), "a refusal of the altered proof")
}

func (s *story) save(name string, content []byte) error {
	return os.WriteFile(filepath.Join(s.dir, name), content, 0o600)
}

func (s *story) fetchProof(ctx context.Context, id registry.ID, name string) error {
	if err := s.get(ctx, wire.BundlePath(id, proof.Query{}, true), wire.TypeJSON, http.StatusOK, nil, "seal", "record.id"); err != nil {
		return err
	}
	return s.save(name, s.last)
}

// verify runs dcann verify on files of the story.
func (s *story) verify(ctx context.Context, names ...string) (string, error) {
	args := []string{"verify", "--trust"}
	for _, name := range append([]string{"trust.txt"}, names...) {
		args = append(args, filepath.Join(s.dir, name))
	}
	return s.run(ctx, args...)
}

// run runs a command of dcann. It prints and returns what the command says.
func (s *story) run(ctx context.Context, args ...string) (string, error) {
	var said strings.Builder
	err := s.fleet.Dcann(ctx, &said, args...)
	if err != nil {
		fmt.Fprintf(&said, "dcann: %s: %v", registry.KindOf(err), err)
	}

	fmt.Fprintf(s.out, "\n   $ dcann %s\n", strings.Join(args, " "))
	s.tell(strings.TrimSpace(said.String()))
	return said.String(), err
}
