package federation

import (
	"cmp"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// This file defines the content of the root zone, the signed list of all countries' registries. A board of several people signs
// the zone. Each registry keeps a transparency log, and signs checkpoints that state the log's origin (name), size and root hash.
// A client accepts a checkpoint once enough witnesses and auditors have cosigned it. Witnesses are run by other countries, and
// check that the log is append-only. Auditors also check the log's entries.
//
// A trust file lists the keys and the quorum for one country. The keys of logs and cosigners are note verifier keys, of the form
// NAME+HASH+KEY (golang.org/x/mod/sumdb/note).

// Countries is the content of countries.json, the root zone's list of all registries and their keys.
type Countries struct {
	V int `json:"v"` // format version; must be 1

	// Test marks the zone of a test network, and never changes. Only a test zone may use ISO 3166 user-assigned country codes
	// (such as xa), http, private addresses or a quorum of zero.
	Test bool `json:"test,omitzero"`

	Countries []Country  `json:"countries"` // sorted by code; a country is never removed
	Auditors  []Cosigner `json:"auditors"`  // at most 8; each may audit any country
	Quorum    Quorum     `json:"quorum"`
}

// Quorum says how many cosignatures a client requires on a checkpoint by default.
type Quorum struct {
	// Witnesses is how many other countries must cosign. If a country has fewer witnesses than that, all of its witnesses must
	// cosign. The number must be more than half of a country's witnesses. Otherwise, each half could cosign a different fork of
	// the log.
	Witnesses int `json:"witnesses"`
	Auditors  int `json:"auditors"`
}

// Country is the registry of one country.
type Country struct {
	Code     registry.Country `json:"code"`
	Operator string           `json:"operator"`
	Contact  string           `json:"contact"`
	Status   Period           `json:"status,omitzero"`
	History  []Period         `json:"history,omitempty"` // earlier periods, oldest first

	Endpoints     []string       `json:"endpoints"`         // base URLs of 1 to 16 nodes
	Logs          []Log          `json:"logs"`              // 1 to 16 current logs, and all ended ones
	Accreditation []jws.Multikey `json:"accreditationKeys"` // keys that sign the registry's policy and accreditations
	Cosigner      Cosigner       `json:"cosigner,omitzero"` // the country's witness, which cosigns other countries' logs

	// WitnessedBy lists the countries that act as witnesses for this one, at most 24. If it is empty, all other countries do.
	WitnessedBy []registry.Country `json:"witnessedBy,omitempty"`
}

// Period is a country's status and the time at which that status began. It is modelled on the service history of ETSI TS 119 602.
type Period struct {
	Status   Status    `json:"status"`
	Since    time.Time `json:"since"`
	Reason   string    `json:"reason"`
	Decision string    `json:"decision"` // the number or URL of the minutes that record the board's decision
}

// Status says whether a country belongs to the network.
type Status string

// The statuses that a country can have.
const (
	Active    Status = "active"
	Suspended Status = "suspended"
	Leaving   Status = "leaving" // the country has announced that it will leave; clients still resolve its records
	Left      Status = "left"
)

// Serves reports whether the country is active or leaving. Only then do clients resolve its records and accept its cosignatures.
func (c Country) Serves() bool { return c.Status.Status == Active || c.Status.Status == Leaving }

// LogLines returns the trust file's lines for the country's current logs, without URLs.
func (c Country) LogLines() string { return c.logLines(currentLogs, "") }

// EverLines returns the trust file's lines for all logs that the country has ever had, including the ended ones.
func (c Country) EverLines() string { return c.logLines(allLogs, "") }

// Values for the includeEnded parameter of logLines.
const (
	currentLogs = false
	allLogs     = true
)

// logLines returns the trust file's lines for the country's logs. It appends suffix to each "log" line.
func (c Country) logLines(includeEnded bool, suffix string) (text string) {
	for _, l := range c.Logs {
		if includeEnded || !l.Ended {
			text += "log " + l.Key + suffix + "\n"
		}
		if l.Successor != "" {
			origin, _, _ := strings.Cut(l.Key, "+")
			text += proof.SuccessorLine(origin, l.Successor)
		}
	}
	return text
}

// Log is one signing key of a country's log. A new Log is needed after a restore from a backup, a key change or a change of
// operator. Each new Log requires a decision of the board.
type Log struct {
	Key      string `json:"key"` // a note verifier key, whose name is the log's origin
	Decision string `json:"decision,omitzero"`

	// Successor is set if this Log begins a handover of the registry to a new operator. It is one of that operator's
	// accreditation keys. A policy must normally be signed by a key that the previous policy lists. The Successor key may sign
	// one policy without being listed, so the handover does not depend on the old operator.
	Successor jws.Multikey `json:"successor,omitzero"`

	// Ended means that the key is no longer accepted for new checkpoints. The key stays in the zone, because the records of
	// people who have moved to another country still contain checkpoints that it signed.
	Ended bool `json:"ended,omitzero"`
}

// Cosigner is a witness or an auditor.
type Cosigner struct {
	Key string `json:"key"` // note verifier key
	URL string `json:"url"`
}

// Name returns the NAME part of the cosigner's note verifier key.
func (c Cosigner) Name() string {
	name, _, _ := strings.Cut(c.Key, "+")
	return name
}

// MaxCountries is the maximum size of countries.json, in bytes.
const MaxCountries = 4 << 20

// ParseCountries reads and validates countries.json. The error's kind is Invalid.
func ParseCountries(countriesJSON []byte) (cs Countries, err error) {
	if len(countriesJSON) > MaxCountries {
		return cs, invalid("countries.json has %d bytes: expected at most %d", len(countriesJSON), MaxCountries)
	}
	if err := formatversion.CheckJSON("countries.json", countriesJSON, 1); err != nil {
		return cs, invalid("%v", err)
	}

	if err := json.Unmarshal(countriesJSON, &cs, json.RejectUnknownMembers(true)); err != nil {
		return cs, invalid("countries.json: %v", err)
	}
	return cs, cs.Validate()
}

// Find returns the entry of a country, or nil.
func (cs Countries) Find(code registry.Country) *Country {
	i, found := slices.BinarySearchFunc(cs.Countries, code,
		func(c Country, code registry.Country) int { return cmp.Compare(c.Code, code) })
	if !found {
		return nil
	}
	return &cs.Countries[i]
}

// Witnesses returns the countries whose cosignatures count towards the quorum on witnessedCountry's checkpoints.
func (cs Countries) Witnesses(witnessedCountry *Country) (witnessCountries []*Country) {
	for i := range cs.Countries {
		w := &cs.Countries[i]
		canWitness := w.Code != witnessedCountry.Code && w.Cosigner.Key != "" && w.Serves()
		if canWitness && (len(witnessedCountry.WitnessedBy) == 0 || slices.Contains(witnessedCountry.WitnessedBy, w.Code)) {
			witnessCountries = append(witnessCountries, w)
		}
	}
	return witnessCountries
}

// TrustFile returns the default trust file for c's log: the log's keys, its cosigners and the quorum, as a C2SP tlog-policy.
func (cs Countries) TrustFile(c *Country) []byte {
	// A resolver drops its cached results when the trust file changes. The file's first line, a comment, lists the accreditation
	// keys, so that a change to those keys also drops the cache.
	text := fmt.Appendf(nil, "# country %s, as the root zone has it; accreditation keys %s\n", c.Code, c.Accreditation)
	text = append(text, c.logLines(currentLogs, " "+c.Endpoints[0])...)

	var countries, auditors, groups []string
	for _, w := range cs.Witnesses(c) {
		countries = append(countries, string(w.Code))
		text = fmt.Appendf(text, "witness %s %s %s\n", w.Code, w.Cosigner.Key, w.Cosigner.URL)
	}
	for _, a := range cs.Auditors {
		auditors = append(auditors, "auditor:"+a.Name())
		text = fmt.Appendf(text, "witness auditor:%s %s %s\n", a.Name(), a.Key, a.URL)
	}

	// Define a group for each kind of cosigner that is required. The quorum then demands all of these groups.
	group := func(name string, need int, members []string) {
		need = min(need, len(members))
		if need > 0 {
			groups = append(groups, name)
			text = fmt.Appendf(text, "group %s %d %s\n", name, need, strings.Join(members, " "))
		}
	}
	group("countries", cs.Quorum.Witnesses, countries)
	group("auditors", cs.Quorum.Auditors, auditors)

	if len(groups) == 0 {
		return append(text, "quorum none\n"...)
	}
	return fmt.Appendf(text, "group zone all %s\nquorum zone\n", strings.Join(groups, " "))
}

// Witnessed returns the logs that the cosigner with this key should cosign, in the format of proof.ParseLogs. The
// result is empty if no country has this cosigner.
func (cs Countries) Witnessed(cosignerKey string) (logList []byte) {
	hasKey := func(w *Country) bool { return w.Cosigner.Key == cosignerKey }
	for i := range cs.Countries {
		c := &cs.Countries[i]
		if slices.ContainsFunc(cs.Witnesses(c), hasKey) {
			logList = append(logList, c.LogLines()...)
		}
	}
	return logList
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

func (p Period) String() string {
	return fmt.Sprintf("%s since %s by decision %q: %q", p.Status, p.Since.UTC().Format(time.RFC3339), p.Decision, p.Reason)
}
