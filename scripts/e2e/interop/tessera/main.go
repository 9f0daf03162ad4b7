// Command tessera checks a registry's published log using only third-party code:
//
//	tessera URL KEY [EARLIER]
//
// KEY is the log's verifier key, and EARLIER is the text of an earlier checkpoint. The command checks the signature, all tiles
// and entries, the inclusion of each entry, and the consistency with EARLIER. It prints the checkpoint.
//
//	tessera append DIR PRIVATE-KEY POLICY
//
// This second form appends to a tessera log in DIR. The policy's witnesses must cosign that log.
package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"

	"github.com/transparency-dev/formats/log"
	"github.com/transparency-dev/formats/note"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"github.com/transparency-dev/tessera/api"
	"github.com/transparency-dev/tessera/client"
	"github.com/transparency-dev/tessera/fsck"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "tessera:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) == 4 && args[0] == "append" {
		return grow(ctx, args[1], args[2], args[3])
	}
	if len(args) < 2 {
		return errors.New("expected URL KEY [EARLIER]")
	}

	base, err := url.Parse(args[0])
	if err != nil {
		return err
	}
	key, err := note.NewVerifier(args[1])
	if err != nil {
		return err
	}
	f, err := client.NewHTTPFetcher(base, nil)
	if err != nil {
		return err
	}

	c, text, _, err := client.FetchCheckpoint(ctx, f.ReadCheckpoint, key, key.Name())
	if err != nil {
		return err
	}
	if err := fsck.New(key.Name(), key, f, leafHashes, fsck.Opts{N: 2}).Check(ctx); err != nil {
		return fmt.Errorf("fsck: %w", err)
	}
	if err := checkInclusion(ctx, f, c); err != nil {
		return fmt.Errorf("inclusion: %w", err)
	}

	for _, earlier := range args[2:] {
		tracker, err := client.NewLogStateTracker(ctx, f.ReadTile, []byte(earlier), key, key.Name(), client.UnilateralConsensus(f.ReadCheckpoint))
		if err == nil {
			_, _, _, err = tracker.Update(ctx)
		}
		if err != nil {
			return fmt.Errorf("consistency: %w", err)
		}
	}

	_, err = os.Stdout.Write(text)
	return err
}

func leafHashes(raw []byte) (hashes [][]byte, err error) {
	var bundle api.EntryBundle
	err = bundle.UnmarshalText(raw)
	for _, e := range bundle.Entries {
		hashes = append(hashes, rfc6962.DefaultHasher.HashLeaf(e))
	}
	return hashes, err
}

func checkInclusion(ctx context.Context, f *client.HTTPFetcher, c *log.Checkpoint) error {
	proofs, err := client.NewProofBuilder(ctx, c.Size, f.ReadTile)
	if err != nil {
		return err
	}
	leaves, err := client.FetchLeafHashes(ctx, f.ReadTile, 0, c.Size, c.Size)
	if err != nil {
		return err
	}

	for i := range c.Size {
		hashes, err := proofs.InclusionProof(ctx, i)
		if err == nil {
			err = proof.VerifyInclusion(rfc6962.DefaultHasher, i, c.Size, leaves[i], hashes, c.Hash)
		}
		if err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
	}
	return nil
}
