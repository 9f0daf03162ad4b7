package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// mustRefuse fails the test unless Receive refuses b as damaged and leaves no files. If offset is not negative, the error must
// report the damage at that offset.
func mustRefuse(t testing.TB, b []byte, offset int64, want string) {
	t.Helper()
	fs := vfs.NewMem()
	_, err := Receive(fs, bytes.NewReader(b), "to", ReceiveLimits{}, nil)
	var damaged *DamagedError
	if !errors.As(err, &damaged) || !strings.Contains(err.Error(), want) || offset >= 0 && damaged.Offset != offset {
		t.Fatalf("got %v, want damage at %d and %q", err, offset, want)
	}
	mustNotExist(t, fs, "to")
}

func TestReceiveDetectsEveryAlteredByte(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	for i := range b {
		c := bytes.Clone(b)
		c[i] ^= []byte{1, 0x80, 0xff}[i%3]
		mustRefuse(t, c, -1, "damaged archive")
	}
}

func TestReceiveRefusesTruncatedArchive(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	for n := range b {
		mustRefuse(t, b[:n], -1, "it ends after")
	}
}

func TestReceiveRefusesTrailingBytes(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	mustRefuse(t, append(bytes.Clone(b), 0), int64(len(b)), "at least 1 bytes follow")
	mustRefuse(t, append(bytes.Clone(b), b...), int64(len(b)), "follow")
}

// The error for a damaged archive names the file, and the offset in the archive.
func TestDamageErrorIncludesFileAndOffset(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())

	// In sampleFiles, MANIFEST-000002 holds the 11 bytes "second file". A checksum of 32 bytes follows each file, and another
	// checksum ends the archive.
	at := bytes.Index(b, []byte("second file"))
	c := bytes.Clone(b)
	c[at+3] ^= 1
	mustRefuse(t, c, int64(at), "file MANIFEST-000002")
	mustRefuse(t, b[:at+3], int64(at), "it ends after 3 bytes of this part: expected 11")
	mustRefuse(t, b[:at+13], int64(at+11), "it ends after 2 bytes of this part: expected 32")
	mustRefuse(t, b[:len(b)-1], int64(len(b)-32), "expected 32")
	mustRefuse(t, []byte("PK\x03\x04 this is something else"), 0, "expected \"dcann archive 1")
}

// rawArchive builds an archive with an arbitrary header and files, and valid checksums.
func rawArchive(header string, files ...string) []byte {
	b := binary.BigEndian.AppendUint32([]byte(magic), uint32(len(header)))
	b = append(b, header...)
	sum := sha256.Sum256([]byte(header))
	b = append(b, sum[:]...)
	for _, f := range files {
		b = append(b, f...)
		sum = sha256.Sum256([]byte(f))
		b = append(b, sum[:]...)
	}
	sum = sha256.Sum256(b)
	return append(b, sum[:]...)
}

// headerJSON returns a valid header with these elements in its list of files.
func headerJSON(files string) string {
	return `{"kind":"k","country":"","node":"","version":"","level":0,"index":0,"term":0,"position":0,"stateHash":"",` +
		`"configuration":"","configurationIndex":0,"created":"2026-01-01T00:00:00Z","files":[` + files + `]}`
}

// Even if its checksum is correct, a header is refused if it has an unsafe file name, an impossible size, or non-canonical JSON.
func TestReceiveRejectsUnsafeOrNonCanonicalHeaders(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	valid := headerJSON(`{"name":"a","size":1},{"name":"b","size":0}`)
	_, err := Receive(fs, bytes.NewReader(rawArchive(valid, "x", "")), "to", ReceiveLimits{}, nil)
	must(t, err) // the baseline is accepted, so the cases below fail only for their headers

	withAsOf := strings.Replace(valid, `"files"`, `"asOf":"2026-01-01T00:00:00Z","files"`, 1)
	h, err := Receive(fs, bytes.NewReader(rawArchive(withAsOf, "x", "")), "stale", ReceiveLimits{}, nil)
	must(t, err)
	if h.AsOf == nil || h.AsOf.Year() != 2026 {
		t.Errorf("asOf is %v, want the 1st of January 2026", h.AsOf)
	}

	file := func(name string, size any) string {
		return headerJSON(fmt.Sprintf(`{"name":%q,"size":%v}`, name, size))
	}
	for name, header := range map[string]string{
		"parent":               file("..", 1),
		"here":                 file(".", 1),
		"empty name":           file("", 1),
		"path":                 file("../x", 1),
		"absolute":             file("/x", 1),
		"backslash":            file(`..\\x`, 1),
		"nul":                  headerJSON(`{"name":"a\u0000","size":1}`),
		"unicode":              file("ä", 1),
		"long name":            file(strings.Repeat("a", 129), 1),
		"twice":                headerJSON(`{"name":"a","size":1},{"name":"a","size":1}`),
		"order":                headerJSON(`{"name":"b","size":1},{"name":"a","size":1}`),
		"negative":             file("a", -1),
		"fraction":             file("a", 1.5),
		"too large":            file("a", "9223372036854775808"),
		"sum overflows":        headerJSON(fmt.Sprintf(`{"name":"a","size":%d},{"name":"b","size":%d}`, math.MaxInt64/2, math.MaxInt64/2)),
		"unknown member":       strings.Replace(headerJSON(""), `{"kind"`, `{"more":1,"kind"`, 1),
		"missing member":       strings.Replace(headerJSON(""), `"kind":"k",`, ``, 1),
		"duplicate member":     strings.Replace(headerJSON(""), `"kind":"k",`, `"kind":"k","kind":"k",`, 1),
		"space":                headerJSON("") + " ",
		"null":                 strings.Replace(headerJSON(""), `[]`, `null`, 1),
		"time zone":            strings.Replace(headerJSON(""), `00Z`, `00+02:00`, 1),
		"another zone of asOf": strings.Replace(headerJSON(""), `"files"`, `"asOf":"2026-01-01T00:00:00+02:00","files"`, 1),
		"asOf that is null":    strings.Replace(headerJSON(""), `"files"`, `"asOf":null,"files"`, 1),
		"long kind":            strings.Replace(headerJSON(""), `"k"`, `"`+strings.Repeat("k", 33)+`"`, 1),
		"no object":            `[]`,
		"nothing":              ``,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mustRefuse(t, rawArchive(header, "x", "x"), -1, "header")
		})
	}
}

// Receive must not allocate memory based on a declared length before the data has arrived.
func TestReceiveDoesNotTrustDeclaredSizes(t *testing.T) {
	t.Parallel()
	b := binary.BigEndian.AppendUint32([]byte(magic), math.MaxUint32)
	mustRefuse(t, b, int64(len(magic)), "4294967295 bytes")
	mustRefuse(t, rawArchive(headerJSON(fmt.Sprintf(`{"name":"a","size":%d}`, int64(math.MaxInt64/2))), "x"), -1, "it ends after")
	b = binary.BigEndian.AppendUint32([]byte(magic), MaxHeaderBytes)
	r := NewReceiver(vfs.NewMem(), "to", ReceiveLimits{}, nil)
	_, err := r.Write(b)
	must(t, err)
	if cap(r.field) > 1024 {
		t.Errorf("%d bytes are allocated before the header has arrived, want at most 1024", cap(r.field))
	}
}

// Receive needs free space for the files plus ReceiveLimits.Reserve.
func TestReceiveChecksFreeSpace(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles()) // 14 bytes of files
	for name, c := range map[string]struct {
		limit ReceiveLimits
		free  uint64
		ok    bool
	}{
		"space":                 {ReceiveLimits{}, 14, true},
		"no space":              {ReceiveLimits{}, 13, false},
		"reserve":               {ReceiveLimits{Reserve: 1}, 15, true},
		"no reserve":            {ReceiveLimits{Reserve: 1}, 14, false},
		"less than the reserve": {ReceiveLimits{Reserve: 20}, 14, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := vfs.NewMem()
			fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: c.free, TotalBytes: 1000})
			_, err := Receive(fs, bytes.NewReader(b), "to", c.limit, nil)
			if (err == nil) != c.ok {
				t.Fatalf("got %v, want success = %t", err, c.ok)
			}
			if err != nil {
				mustNotExist(t, fs, "to")
			}
		})
	}
}

// The destination must not exist, and its parent must. Leftovers of an earlier attempt in DIR.partial are discarded.
func TestReceiveRejectsExistingDestination(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	fs := vfs.NewMem()
	writeFiles(t, fs, "to", map[string]string{"mine": "x"})
	if _, err := Receive(fs, bytes.NewReader(b), "to", ReceiveLimits{}, nil); !errors.Is(err, os.ErrExist) {
		t.Errorf("existing destination: got %v, want ErrExist", err)
	}
	if got := readFiles(t, fs, "to"); len(got) != 1 {
		t.Errorf("the existing destination now has %v, want its one file", got)
	}
	if _, err := Receive(fs, bytes.NewReader(b), "no/where", ReceiveLimits{}, nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing parent: got %v, want ErrNotExist", err)
	}

	writeFiles(t, fs, "new.partial", map[string]string{"stale": "x"})
	_, err := Receive(fs, bytes.NewReader(b), "new", ReceiveLimits{}, nil)
	must(t, err)
	if got := readFiles(t, fs, "new"); len(got) != 3 {
		t.Errorf("got the files %v, want the archive's three without the stale one", got)
	}
}

// A Receiver that was aborted or has failed leaves no files, and refuses all further calls.
func TestAbortedOrFailedReceiverLeavesNoFiles(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	fs := vfs.NewMem()

	// Abort shortly before the end of the archive. A second Abort is harmless.
	r := NewReceiver(fs, "to", ReceiveLimits{}, nil)
	_, err := r.Write(b[:len(b)-40])
	must(t, err)

	r.Abort()
	r.Abort()
	mustNotExist(t, fs, "to")
	if _, err := r.Write(b); err == nil {
		t.Error("Write after Abort: got nil, want an error")
	}
	if _, err := r.Finish(); err == nil {
		t.Error("Finish after Abort: got nil, want an error")
	}

	// After a wrong checksum, every call returns the first error.
	r = NewReceiver(fs, "to", ReceiveLimits{}, nil)
	b[len(b)-1] ^= 1
	_, first := r.Write(b)
	_, again := r.Write(b)
	_, last := r.Finish()
	if first == nil || !errors.Is(again, first) || !errors.Is(last, first) {
		t.Errorf("Write, Write and Finish returned %v, %v, %v, want the same error", first, again, last)
	}
	mustNotExist(t, fs, "to")
}

func TestReceiveLeavesNoFilesAfterReadError(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	broken := errors.New("connection reset")
	fs := vfs.NewMem()
	_, err := Receive(fs, io.MultiReader(bytes.NewReader(b[:len(b)-40]), failingReader{broken}), "to", ReceiveLimits{}, nil)
	if !errors.Is(err, broken) {
		t.Errorf("got %v, want %v", err, broken)
	}
	mustNotExist(t, fs, "to")
}

type failingReader struct{ err error }

func (f failingReader) Read([]byte) (int, error) { return 0, f.err }

// Whichever disk write fails, Receive returns the error and leaves no files.
func TestReceiveLeavesNoFilesAfterDiskError(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())

	// Each round makes a later disk write fail.
	for fail := 0; ; fail++ {
		n, mem := 0, vfs.NewMem()
		fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() != errorfs.OpIsWrite || op.Kind == errorfs.OpRemoveAll {
				return nil
			}
			n++
			if n == fail+1 {
				return syscall.ENOSPC
			}
			return nil
		}))

		h, err := Receive(fs, bytes.NewReader(b), "to", ReceiveLimits{}, nil)
		if n <= fail { // no write was left to fail, so the earlier rounds have covered every write
			must(t, err)
			if fail < 10 {
				t.Errorf("Receive made %d disk writes, want at least 10", fail)
			}
			return
		}
		if !errors.Is(err, syscall.ENOSPC) || h.Files != nil {
			t.Fatalf("disk write %d fails: got %v, want ENOSPC and no header", fail, err)
		}
		mustNotExist(t, mem, "to")
	}
}

// After a crash at any moment, the directory is complete or absent, and the archive can be received again.
func TestReceiveIsAtomicAcrossCrashes(t *testing.T) {
	t.Parallel()
	b := archiveOf(t, sampleFiles())
	whole, absent := 0, 0
	for seed := range uint64(5) {
		mem := vfs.NewCrashableMem()
		must(t, mem.MkdirAll("data", 0o700))
		for _, dir := range []string{"/", "data"} {
			d, err := mem.OpenDir(dir)
			must(t, errors.Join(err, d.Sync(), d.Close()))
		}

		rng := rand.New(rand.NewPCG(seed, 1))
		checkCrashNow := func() {
			// Depending on the seed, 0 to 100 percent of the unsynced data survive.
			fs := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: int(seed) * 25, RNG: rng})
			if _, err := fs.Stat("data/to"); err != nil {
				absent++
			} else if got := readFiles(t, fs, "data/to"); fmt.Sprint(got) != fmt.Sprint(sampleFiles()) {
				t.Errorf("seed %d: a crash leaves %v, want all files or no directory", seed, got)
			} else {
				whole++
			}
			_, err := Receive(fs, bytes.NewReader(b), "data/to", ReceiveLimits{}, nil) // retry after the crash
			if err != nil && !errors.Is(err, os.ErrExist) {
				t.Errorf("seed %d: Receive after a crash: got %v, want nil or ErrExist", seed, err)
			}
		}

		// Simulate a crash before every disk write.
		fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
				checkCrashNow()
			}
			return nil
		}))

		_, err := Receive(fs, bytes.NewReader(b), "data/to", ReceiveLimits{}, nil)
		must(t, err)
		before := absent
		checkCrashNow()
		if absent != before {
			t.Error("a crash after Receive returned loses the directory")
		}
	}

	if whole == 0 || absent == 0 {
		t.Errorf("%d crashes leave the directory and %d do not, want some of both", whole, absent)
	}
}

// If Receive accepts an archive, archiving the unpacked files must yield the same bytes. No input may make Receive panic, or
// write outside its directory.
func FuzzReceive(f *testing.F) {
	whole := archiveOf(f, sampleFiles())
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Add(archiveOf(f, map[string]string{}))
	f.Add(rawArchive(headerJSON(`{"name":"..","size":1}`), "x"))
	f.Add(rawArchive(headerJSON(`{"name":"a","size":1}`), "x"))
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, b := range [][]byte{b, withValidChecksums(b)} {
			fs := vfs.NewMem()
			h, err := Receive(fs, bytes.NewReader(b), "to", ReceiveLimits{}, nil)
			if err != nil {
				if names, err := fs.List(""); err != nil || len(names) != 0 {
					t.Fatalf("a refused archive leaves %v, %v, want nothing", names, err)
				}
				continue
			}
			if names, err := fs.List(""); err != nil || len(names) != 1 {
				t.Fatalf("an accepted archive leaves %v, %v, want one directory", names, err)
			}

			src, err := NewSourceDir(fs, "to", h)
			must(t, err)
			var again bytes.Buffer
			_, err = src.WriteTo(&again)
			must(t, err)
			if !bytes.Equal(again.Bytes(), b) || src.Size() != int64(len(b)) {
				t.Fatalf("%q is written again as %q", b, again.Bytes())
			}
		}
	})
}

// withValidChecksums splits b into a header and one file, and adds valid checksums, so that the fuzzer reaches the code after the
// checksum verification.
func withValidChecksums(b []byte) []byte {
	if len(b) < prefixLen {
		return b
	}
	n := int(binary.BigEndian.Uint32(b[len(magic):])) % (len(b) - prefixLen + 1)
	return rawArchive(string(b[prefixLen:prefixLen+n]), string(b[prefixLen+n:]))
}

func BenchmarkSHA256(b *testing.B) {
	data := make([]byte, 16<<20)
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		sha256.Sum256(data)
	}
}

func BenchmarkArchive(b *testing.B) {
	fs := vfs.NewMem()
	writeFiles(b, fs, "from", map[string]string{"a": string(make([]byte, 8<<20)), "b": string(make([]byte, 8<<20))})
	src, err := NewSourceDir(fs, "from", testHeader())
	must(b, err)

	b.Run("write", func(b *testing.B) {
		b.SetBytes(src.Size())
		for b.Loop() {
			_, err := src.WriteTo(io.Discard)
			must(b, err)
		}
	})

	b.Run("receive", func(b *testing.B) {
		var stream bytes.Buffer
		_, err := src.WriteTo(&stream)
		must(b, err)
		dir := b.TempDir()
		b.SetBytes(src.Size())
		for b.Loop() {
			to := vfs.Default.PathJoin(dir, "to")
			_, err := Receive(vfs.Default, bytes.NewReader(stream.Bytes()), to, ReceiveLimits{}, nil)
			must(b, err)
			must(b, os.RemoveAll(to))
		}
	})
}
