package holder

import (
	"os"
	"path/filepath"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/dcann/dcann/internal/plumbing/newer"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/wallet"
)

// fileVersion is the member v of each file that this package writes.
const fileVersion = 1

// readFile decodes a file of the wallet directory. The error is fs.ErrNotExist if there is none.
func readFile(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := newer.CheckJSON(path, text, fileVersion); err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return damaged(path, err)
	}
	return nil
}

func damaged(path string, cause error) error {
	return invalid("%s is damaged: %v: put back a copy, or move it away", path, cause)
}

func writeFile(path string, content any) error {
	text, err := json.Marshal(content, jsontext.WithIndent("  "))
	if err != nil {
		return err
	}
	if err := durable.MakeDir(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return durable.Replace(path, append(text, '\n'), 0o600)
}

func pathIn(dir wallet.Dir, names ...string) string {
	return filepath.Join(string(dir), filepath.Join(names...))
}
