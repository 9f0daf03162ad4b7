package proof

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// MaxTrust is the maximum size of a trust file, in bytes.
const MaxTrust = 64 << 10

// Trust is a parsed trust file. It specifies the signatures that a client requires: one from a listed log, and a quorum of
// witnesses. It is immutable and safe for concurrent use. The zero Trust trusts nobody.
type Trust struct {
	logs      map[string]*origin // keyed by origin
	origins   []string           // the logs' origins, in file order
	witnesses []Witness
	groups    map[string]group
	quorum    string            // name of a witness or group; "none" if no cosignature is needed
	sum       [sha256.Size]byte // see Sum
	keysSum   [sha256.Size]byte // see KeysSum

	// firstQuorum is the quorum that IsFirstQuorum tests. Only WithWitnessesOf sets it.
	firstQuorum string

	// The field "successors" maps a country and a new operator's accreditation key to the timeline number at which that operator
	// took over the log: see SuccessorLine.
	successors map[successor]uint64
	ever       *Trust // current and former logs; nil if the file lists no former log
	zone       *Zone  // nil without a root zone
}

// The type origin holds the keys and URLs of one log. A log has several keys after a key rotation.
type origin struct {
	country registry.Country
	keys    []string // note verifier keys, as written in the trust file and the policy
	logs    []note.Verifier
	urls    []string
	known   note.Verifiers // the log's keys and those of its eligible witnesses
}

// A group is a set of witnesses or other groups. Its field "need" is the number of members that must cosign.
type group struct {
	need    int
	members []string
}

// The constant none names the quorum that needs no witness.
const none = "none"

// ParseTrust parses a trust file, which is a C2SP tlog-policy as specified in registry/FORMAT.md. The error's kind is Invalid,
// and its message identifies the offending line, if any.
func ParseTrust(trustFile []byte) (*Trust, error) { return parseTrust(trustFile, false) }

// ParseLogs is like ParseTrust, but reads a witness's trust file. Such a file may list logs that do not belong to a registry.
// ParseLogs accepts any origin, any file size and all key types of C2SP tlog-checkpoint. The quorum line is optional, but without
// it Verify rejects every bundle.
func ParseLogs(witnessTrustFile []byte) (*Trust, error) { return parseTrust(witnessTrustFile, true) }

func parseTrust(text []byte, anyLog bool) (*Trust, error) {
	if len(text) > MaxTrust && !anyLog {
		return nil, registry.Errorf(registry.Invalid, "the trust file has %d bytes: expected at most %d", len(text), MaxTrust)
	}

	p := trustParser{
		Trust: Trust{logs: map[string]*origin{}, groups: map[string]group{}, sum: sha256.Sum256(text),
			keysSum: sumOfKeys(string(text)), successors: map[successor]uint64{}},
		used: map[string]bool{}, keys: map[string]string{}, anyLog: anyLog,
	}
	for i, line := range strings.Split(string(text), "\n") {
		if err := p.line(line); err != nil {
			return nil, registry.Errorf(registry.Invalid, "trust file, line %d: %v", i+1, err)
		}
	}

	switch {
	case p.quorum == "" && !anyLog:
		return nil, registry.Errorf(registry.Invalid, "trust file: the quorum line is missing: expected a line such as: quorum %s",
			none)
	case len(p.logs) == 0:
		return nil, registry.Errorf(registry.Invalid, "trust file: expected at least one line: log <key>")
	}

	if err := p.completeFormerLogs(); err != nil {
		return nil, bad("trust file: %v", err)
	}
	p.indexVerifiers()
	return &p.Trust, nil
}

// indexVerifiers sets origin.known for each log: the log's own keys and those of its eligible witnesses.
func (t *Trust) indexVerifiers() {
	for name, o := range t.logs {
		known := slices.Clone(o.logs)
		for _, w := range t.Witnesses(name) {
			known = append(known, w.verifier)
		}
		o.known = note.VerifierList(known...)
	}
}

// TrustOnly returns a trust file that requires one log's signature and no witnesses. logVerifierKey is a note verifier key. The
// error's kind is Invalid.
func TrustOnly(logVerifierKey string) ([]byte, error) {
	text := []byte("log " + logVerifierKey + "\nquorum " + none + "\n")
	if strings.ContainsAny(logVerifierKey, " \t\n") {
		return nil, bad("the log key %.80q must be one word, without spaces", logVerifierKey)
	}
	_, err := ParseTrust(text)
	return text, err
}

// VerifierKey formats a key as a note verifier key for the log with this origin. Trust files and policies use this format. The
// error's kind is Invalid.
func VerifierKey(origin string, key jws.PublicKey) (string, error) {
	public := key.Ed25519()
	if public == nil {
		return "", bad("the checkpoint key is for %s: expected Ed25519 (dcann key new)", key.Algorithm())
	}
	return note.NewEd25519VerifierKey(origin, public)
}

// CheckWitnessKey returns an error of kind Invalid if key is not valid in a trust file's "witness" line.
func CheckWitnessKey(key string) error {
	return (&trustParser{keys: map[string]string{}}).witness("of this name", key, "")
}

type trustParser struct {
	Trust
	anyLog bool
	former *trustParser      // parses the former logs, which become Trust.ever
	used   map[string]bool   // names that already belong to a group
	keys   map[string]string // maps each public key to its registry; a witness's key maps to ""
}

func (p *trustParser) line(line string) error {
	if i := strings.IndexFunc(line, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }); i >= 0 {
		return bad("control character at byte %d", i)
	}

	words := strings.FieldsFunc(line, func(c rune) bool { return c == ' ' || c == '\t' })
	if len(words) > 0 && words[0] == successorWord {
		return p.successor(words[1:])
	}
	if len(words) > 0 && words[0] == formerLogWord {
		return p.formerLog(words[1:])
	}
	if len(words) == 0 || words[0][0] == '#' {
		return nil
	}

	err := p.directive(words)
	if i := slices.IndexFunc(words, func(word string) bool { return word[0] == '#' }); err != nil && i > 0 {
		return bad("the comment %.40q must be on a line of its own", strings.Join(words[i:], " "))
	}
	return err
}

func (p *trustParser) directive(words []string) error {
	switch n := len(words) - 1; words[0] {
	case "log":
		if n == 1 || n == 2 {
			return p.log(words[1], words[2:])
		}
		return bad("malformed log line, expected: log <key> [<url>]")
	case "witness":
		if n == 2 || n == 3 {
			return p.witness(words[1], words[2], strings.Join(words[3:], ""))
		}
		return bad("malformed witness line, expected: witness <name> <key> [<url>]")
	case "group":
		if n >= 3 {
			return p.group(words[1], words[2], words[3:])
		}
		return bad("malformed group line, expected: group <name> all|any|<number> <name>…")
	case "quorum":
		if n != 1 || p.quorum != "" {
			return bad("malformed or repeated quorum line, expected one line: quorum <name>")
		}
		p.quorum = words[1]
		if !p.defined(p.quorum) && p.quorum != none {
			return bad("quorum %q: expected a witness or group defined on an earlier line, or the word '%s'", p.quorum, none)
		}
		return nil
	}
	return bad("the line begins with the unknown keyword %.40q: expected log, witness, group or quorum", words[0])
}

func (p *trustParser) log(key string, urls []string) error {
	v, err := p.logVerifier(key)
	if err != nil {
		return bad("log %.80q: %v", key, err)
	}
	country, err := countryOf(v.Name())
	if err != nil && !p.anyLog {
		return err
	}
	if err := p.first(key, Origin(operator(v.Name()), country, 0)); err != nil {
		return err
	}

	o := p.logs[v.Name()]
	if o == nil {
		o = &origin{country: country}
		p.logs[v.Name()] = o
		p.origins = append(p.origins, v.Name())
	}
	o.keys = append(o.keys, key)
	o.logs = append(o.logs, v)
	o.urls = append(o.urls, urls...)
	return nil
}

// logVerifier returns the verifier for a log's key (C2SP signed-note). Package note supports Ed25519 and ML-DSA-44. Logs other
// than registries may also use timestamped Ed25519, as witnesses do.
func (p *trustParser) logVerifier(key string) (note.Verifier, error) {
	const timestampedEd25519 = 0x04
	_, rest, _ := strings.Cut(key, "+")
	_, encoded, _ := strings.Cut(rest, "+")
	public, _ := base64.StdEncoding.DecodeString(encoded)
	if p.anyLog && len(public) > 0 && public[0] == timestampedEd25519 {
		return formats.NewVerifierForCosignatureV1(key)
	}
	return note.NewVerifier(key)
}

// countryOf returns the country in a log's origin, which is <host>/<country> or <host>/<country>/<timeline number>.
func countryOf(origin string) (registry.Country, error) {
	parts := strings.Split(origin, "/")
	if len(parts) == 2 || len(parts) == 3 {
		if c, err := registry.ParseCountry(parts[1]); err == nil {
			return c, nil
		}
	}
	return "", bad("log %.80q: expected an origin such as registry.example/fr, whose second part is the country", origin)
}

// The function operator returns the host in a key's name. The host identifies the operator of the log or witness. An operator
// cannot cosign its own log.
func operator(name string) string {
	host, _, _ := strings.Cut(name, "/")
	return host
}

func (p *trustParser) witness(name, key, url string) error {
	v, err := formats.NewVerifierForCosignatureV1(key)
	if err != nil {
		return bad("witness %s, key %.80q: %v", name, key, err)
	}
	if err := p.first(key, ""); err != nil {
		return err
	}
	if err := p.define(name); err != nil {
		return err
	}
	p.witnesses = append(p.witnesses, Witness{name, key, strings.TrimSuffix(url, "/"), v})
	return nil
}

// The method "first" returns an error if a public key appeared on an earlier line, even under another name. With a repeated key,
// one witness could count twice, or a log could be its own witness. As an exception, a registry may keep its key across a
// restore. The "log" argument is the registry's origin without the timeline number, or "" for a witness. The caller must have
// checked the key's syntax.
func (p *trustParser) first(key, log string) error {
	name, rest, _ := strings.Cut(key, "+")
	hash, encoded, _ := strings.Cut(rest, "+")
	public, _ := base64.StdEncoding.DecodeString(encoded)
	if sum := sha256.Sum256([]byte(name + "\n" + string(public))); hex.EncodeToString(sum[:4]) != hash {
		return bad("key %.80q: its hash is %x, which does not match the hash written in it: the key is not complete, "+
			"or has a typing error", key, sum[:4])
	}

	public = public[1:] // drop the key type byte
	again := p.logs[name] != nil && slices.Contains(p.logs[name].keys, key)
	owner, known := p.keys[string(public)]
	keptOverRestore := log != "" && log == owner && !again
	if known && !keptOverRestore {
		return bad("the public key of %.80q already appears in a line above, maybe under another name", key)
	}
	p.keys[string(public)] = log
	return nil
}

func (p *trustParser) group(name, need string, members []string) error {
	n, err := strconv.Atoi(need)
	canonical := err == nil && strconv.Itoa(n) == need
	switch {
	case need == "any":
		n = 1
	case need == "all":
		n = len(members)
	case !canonical || n < 1 || n > len(members):
		return bad("group %s has the invalid threshold %.20q for its %d members: expected 'all', 'any' or a number from 1 to %d",
			name, need, len(members), len(members))
	}

	for _, m := range members {
		if !p.defined(m) {
			return bad("group %s: %q is unknown: expected a witness or group defined on an earlier line", name, m)
		}
		if p.used[m] {
			return bad("group %s: %q is a member already, of this group or another: list each member only once", name, m)
		}
		p.used[m] = true
	}

	if err := p.define(name); err != nil {
		return err
	}
	p.groups[name] = group{n, members}
	return nil
}

func (t *Trust) defined(name string) bool {
	return t.groups[name].need > 0 || slices.ContainsFunc(t.witnesses, func(w Witness) bool { return w.Name == name })
}

func (p *trustParser) define(name string) error {
	if name == none || p.defined(name) {
		return bad("the name %q is taken: each witness and group needs its own", name)
	}
	return nil
}

// The method "has" reports whether the witnesses that have signed satisfy the named witness or group.
func (t *Trust) has(name string, signed map[string]bool) bool {
	g, ok := t.groups[name]
	if !ok {
		return name == none || signed[name]
	}
	n := 0
	for _, m := range g.members {
		if t.has(m, signed) {
			n++
		}
	}
	return n >= g.need
}

func bad(format string, args ...any) error { return registry.Errorf(registry.Invalid, format, args...) }
