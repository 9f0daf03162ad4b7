package main

import (
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// addKeys adds the keys of --grant-key, --auth-key or --sign-key to r. Each argument is [ID=]FILE or
// [ID=]MULTIKEY.
func (a *app) addKeys(r *registry.Record, use registry.Use, args []string) error {
	for _, arg := range args {
		id, key, named := strings.Cut(arg, "=")
		if !named {
			id, key = "", arg
		}
		public, _, err := a.Keyring().PublicKey(key)
		if err != nil {
			return err
		}
		if err := wallet.AddKey(r, use, id, public); err != nil {
			return cli.Usage(err)
		}
	}
	return nil
}
