package cli

import (
	"errors"
	"io/fs"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

// ErrNoTrustFile is returned when a command needs a trust file and none is configured.
var ErrNoTrustFile = errtag.Usagef("there is no trust file: get the one that the registry's operator publishes, and name it with --trust. " +
	"With a root zone, dcann zone trust COUNTRY prints it. " +
	"For a trial, dcann trust > trust.txt fetches it from the registry, unverified")

// ReadTrustFile returns the unparsed content and the path of the --trust file, or else of the wallet's trust file.
func ReadTrustFile(s *program.Session) (text []byte, path string, err error) {
	if path = s.TrustFile; path == "" && s.Wallet != "" {
		path = s.Wallet.TrustFile()
	}
	if text, err = program.ReadTrustFile(path); s.TrustFile == "" && errors.Is(err, fs.ErrNotExist) {
		err = ErrNoTrustFile
	}
	return text, path, err
}
