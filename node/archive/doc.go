// Package archive serialises a directory into a stream whose size is known in advance, and unpacks such a stream. The
// receiver gets the whole directory, byte for byte, or nothing. A leader streams a snapshot of its
// state to a follower this way, and an operator's backup has the same format. The package does not interpret the files.
//
//	src, err := archive.NewSourceDir(fs, snapshot, header)   // src.Size() is exact before a byte is read
//	src.WriteTo(w)                                  // or src.Reader()
//	header, err := archive.Receive(fs, r, dir, archive.ReceiveLimits{}, nil)
//
// The checksums detect accidental corruption, not forgery: they have no key. A stream from another node comes over mutual
// TLS. An operator who restores a backup must know where it comes from.
//
// # Format
//
// An archive consists of the following parts, in this order, and nothing else. Numbers are big-endian.
//
//   - 16 bytes: "dcann archive 1" and a line feed. Another version of the format has another number.
//   - 4 bytes: the length of the header, at most 8 MiB.
//   - The header: a Header as canonical JSON. All members are present in the order of the struct, except that asOf and
//     published may be omitted. There is no whitespace, configuration is in base64, and times are in UTC.
//     In a stale archive of unknown age, asOf is 1970-01-01T00:00:00Z.
//   - 32 bytes: SHA-256 of the header.
//   - For each file that the header lists: its content, of the size given in the header, then the content's 32-byte
//     SHA-256. The files are in the order of their names, compared as bytes, and no name occurs twice.
//   - 32 bytes: SHA-256 of all bytes before.
//
// A backup can therefore be verified without this program: "head -c -32 FILE | sha256sum" must match its last 32 bytes.
// The example archives one file, named "a", that holds the three bytes "hi\n". The JSON is broken into lines here.
//
//	0x0000  64 63 61 6e 6e 20 61 72 63 68 69 76 65 20 31 0a  magic and version
//	0x0010  00 00 00 ea  length of the header: 234
//	0x0014  '{"kind":"backup","country":"qm","node":"n1","version":"0.1.0","l'
//	0x0054  'evel":1,"index":9,"term":2,"position":6,"stateHash":"00ff","conf'
//	0x0094  'iguration":"Y2Zn","configurationIndex":1,"created":"2026-09-21T1'
//	0x00d4  '4:13:20Z","files":[{"name":"a","size":3}]}'
//	0x00fe  ca c4 a8 20 79 df 5e a1 61 63 07 a0 99 55 e8 4c  SHA-256 of the header
//	0x010e  4c 55 59 2f 79 f8 8d e2 8c dd 44 da f2 73 76 5f
//	0x011e  68 69 0a  the file a
//	0x0121  98 ea 6e 4f 21 6f 2f b4 b6 9f ff 9b 3a 44 84 2c  SHA-256 of the file
//	0x0131  38 68 6c a6 85 f3 f5 5d c4 8c 5d 3f b1 10 7b e4
//	0x0141  c9 3b 60 ac 9c 24 2a 0c b7 75 6e a5 34 2e f6 fa  SHA-256 of all above
//	0x0151  14 c6 09 13 74 65 19 e1 d7 77 a0 fb de 9a f1 91
//
// # Change files
//
// A change file holds the Raft entries that a node has applied in a range of indexes. Replaying change files on top of a
// backup yields the registry's later state. Below, a block is a 4-byte length followed by that many bytes.
//
//   - 16 bytes: "dcann changes 1" and a line feed.
//   - A block: a ChangeFileHeader as JSON.
//   - For each entry, up to the header's index: its index and its term, 8 bytes each; 1 byte, which is 1 for a Raft
//     configuration and 0 for a batch of commands; and a block with its data. Raft's own entries are left out.
//   - 32 bytes: SHA-256 of all bytes before.
//
// Start reading at Header (header.go). The code in source.go writes an archive, and the code in receiver.go reads one.
package archive
