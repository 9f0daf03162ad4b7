package signing

import (
	"bytes"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// ParseSigned reads a signed operation: the output of dcann sign, as text or JSON, or that of a JWT library. It ignores line
// breaks inside the operation. Its errors are usage errors.
func ParseSigned(file string, text []byte) (*registry.Operation, error) {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		var signed struct {
			Operation string `json:"operation"`
		}
		if wire.Decode(text, &signed) != nil || signed.Operation == "" {
			return nil, cli.Usagef("%s is not signed: first sign it with dcann sign", file)
		}
		text = []byte(signed.Operation)
	}

	compact := strings.Join(strings.Fields(string(text)), "")
	op, err := registry.ParseOperation(jws.Normalize([]byte(compact)))
	if err != nil {
		return nil, cli.Usagef("%s is not a complete operation from dcann sign: %w", file, err)
	}
	return op, nil
}
