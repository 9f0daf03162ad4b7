package gatecmd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/bucket"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
)

// File names in the data directory.
const (
	rowsFile        = "gate.db"
	filesDir        = "files"
	revocationsFile = "revocations"
)

// storeSettings configure where a gate keeps its rows and files. The URLs may contain secrets, so no message may show them.
type storeSettings struct {
	store, bucket          string
	bucketOptions          bucket.Options
	upstream, upstreamAuth string

	vault *upstream.Client // set by loadUpstream
}

func (s *storeSettings) add(f *pflag.FlagSet) {
	f.StringVar(&s.store, "store", "",
		"postgres://USER@HOST/DATABASE for grants and receipts, with the password in PGPASSWORD or PGPASSFILE "+
			"(default DATA/"+rowsFile+")")
	f.StringVar(&s.bucket, "bucket", "",
		"s3://BUCKET[/PREFIX] for the files, with keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (default DATA/"+filesDir+")")
	settings.BindStructFlags(f, &s.bucketOptions)
	f.StringVar(&s.upstream, "upstream", "", "URL of an existing vault that stores the files: WebDAV, Solid or another HTTP store")
	f.StringVar(&s.upstreamAuth, "upstream-auth-file", "",
		"file with the gate's Authorization header for --upstream, such as: Bearer …")
	settings.AnnotateFlags(f, settings.IsPath, "upstream-auth-file")
}

func (s *storeSettings) check() error {
	switch {
	case s.bucket != "" && s.upstream != "":
		return errtag.Usagef("both --bucket and --upstream are set: choose one of them for the files")
	case s.bucket == "" && s.bucketOptions != bucket.Options{}:
		return errtag.Usagef("--bucket-endpoint, --bucket-region and --bucket-instance-role need --bucket")
	case s.upstream == "" && s.upstreamAuth != "":
		return errtag.Usagef("--upstream-auth-file needs --upstream")
	}
	return nil
}

// ValidateUpstreamSettings validates the "upstream" and "upstream-auth-file" settings, as a gate with this data directory would.
func ValidateUpstreamSettings(upstreamURL, authFile, dataDir string) error {
	s := storeSettings{upstream: upstreamURL, upstreamAuth: authFile}
	return cmp.Or(s.check(), s.loadUpstream(dataDir))
}

// The type stores holds a gate's open database and file storage. One of the fields "blobs" and "upstream" is nil.
type stores struct {
	rows     storage.Rows
	blobs    storage.Blobs
	upstream *upstream.Client
}

// The method open opens the gate's database and file storage. The caller must hold the lock on the data directory, and must have
// called loadUpstream.
func (s *storeSettings) open(ctx context.Context, data string) (*stores, error) {
	open := new(stores)
	err := s.openFiles(ctx, data, open)
	if err == nil {
		open.rows, err = orgrole.OpenRowStore(ctx, s.store, filepath.Join(data, rowsFile))
	}
	if err != nil {
		return nil, errors.Join(err, open.close())
	}
	return open, nil
}

// checkSwitch fails if the local database has folders but the --store database has none. Switching to that empty database would
// make every customer's data disappear.
func (s *storeSettings) checkSwitch(ctx context.Context, data string, rows storage.Rows) error {
	path := filepath.Join(data, rowsFile)
	if _, err := os.Stat(path); s.store == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if used, err := gate.HasFolders(ctx, rows); err != nil {
		return orgrole.ClassifyRemoteStoreError("--store", err)
	} else if used {
		return nil
	}

	own, err := boltdb.Open(path)
	if err != nil {
		return err
	}
	defer own.Close()
	if used, err := gate.HasFolders(ctx, own); !used {
		return err
	}
	return errtag.Usagef(`--store has no folders, but %s has some. To take them along, run the gate with --read-only and without `+
		`--store, make a backup with "dcann gate backup", and restore that with --migrate and --store. `+
		`To begin without them, move %s away`, path, rowsFile)
}

// loadUpstream creates the client for --upstream, if it is set, without sending a request. The client spools uploads in the data
// directory.
func (s *storeSettings) loadUpstream(data string) (err error) {
	if s.upstream == "" {
		return nil
	}
	if s.vault, err = upstream.New(s.upstream, upstream.Options{AuthorizationFile: s.upstreamAuth, SpoolDir: data}); err != nil {
		return errtag.Usagef("--upstream: %v", err)
	}
	return nil
}

func (s *storeSettings) openFiles(ctx context.Context, data string, open *stores) error {
	switch {
	case s.upstream != "":
		open.upstream = s.vault
	case s.bucket != "":
		options := s.bucketOptions
		options.TempDir = data // the system's temporary directory may be in memory
		blobs, err := bucket.Open(ctx, s.bucket, options)
		if err != nil {
			return orgrole.ClassifyRemoteStoreError("--bucket", err)
		}
		open.blobs = blobs
	default:
		blobs, err := dir.Open(filepath.Join(data, filesDir))
		if err != nil {
			return err
		}
		open.blobs = blobs
	}
	return nil
}

func (s *stores) close() (err error) {
	for _, store := range []any{s.rows, s.blobs} {
		if closer, ok := store.(io.Closer); ok {
			err = errors.Join(err, closer.Close())
		}
	}
	return err
}
