package admin

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"io"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func listDamaged(ctx context.Context, g *gate.Gate, checkFirst bool, w io.Writer) error {
	if checkFirst {
		if err := g.CheckIntegrityOfAllFiles(ctx); err != nil {
			return err
		}
	}
	var all []gate.DamagedFile
	if err := g.EachDamagedFile(ctx, func(f gate.DamagedFile) error { all = append(all, f); return nil }); err != nil {
		return err
	}
	return json.MarshalWrite(w, all, jsontext.AllowInvalidUTF8(true))
}

func findOrphans(ctx context.Context, g *gate.Gate, c Request) ([]gate.Orphan, error) {
	if c.Quick {
		small, err := g.CustomerManager().IsVaultSmallEnoughToScan(ctx)
		if err != nil {
			return nil, err
		}
		if !small {
			return nil, grant.Errorf(vault.Conflict, "the vault is too large for a quick search")
		}
	}
	return g.FindOrphanedData(ctx, c.Passport)
}
