package accreditation

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
)

// LookAlike is another organisation that a person could mistake for an applicant.
type LookAlike struct {
	ID     registry.ID        `json:"id"`
	Name   string             `json:"name"`
	Status registry.OrgStatus `json:"status"`
	By     string             `json:"by"` // what matched: "name" or "LEI"
}

func (a LookAlike) String() string {
	how := "its name looks like that of"
	if a.By == "LEI" {
		how = "it has the LEI of"
	}
	return fmt.Sprintf("%s %q (%s, %s)", how, a.Name, a.Status, a.ID)
}

const (
	// maxAlike limits the look-alikes per entry. Without a limit, n equal names would give n² results.
	maxAlike = 5

	// Two names that differ in one letter also match, if they have between minNear and maxNear letters. Shorter names often
	// differ in only one letter by chance, and longer names would bloat the index.
	minNear, maxNear = 6, 40
)

// keysOf returns the index keys of an entry. Two entries are look-alikes if they share a key. Each key begins with "name:" or
// "LEI:", which FindLookAlikes reports as LookAlike.By.
//
// To match names that differ in one letter, the keys include the name with each letter removed in turn. Digits must match
// exactly: "Firm 1" is not "Firm 2".
func keysOf(e *Entry) []string {
	plain := plainName(e.Name)
	keys := []string{"name:" + shapes.Replace(plain)}
	if e.LEI != "" {
		keys = append(keys, "LEI:"+e.LEI)
	}

	var letters []rune
	near := "name::"
	for _, r := range plain {
		if unicode.IsDigit(r) {
			near += string(r)
		} else {
			letters = append(letters, r)
		}
	}

	if n := len(letters); n >= minNear-1 && n <= maxNear {
		keys = append(keys, near+string(letters))
		for i := 0; i < n && n >= minNear; i++ {
			keys = append(keys, near+string(letters[:i])+string(letters[i+1:]))
		}
	}
	return keys
}

// plainName reduces a name to its letters and digits, without its legal form. Letters that look like Latin ones become Latin.
func plainName(name string) string {
	// Apply asLatin both before and after folding, because folding changes the shapes of some letters.
	name = strings.Map(asLatin, names.FoldForSearch(strings.Map(asLatin, norm.NFKC.String(name))))
	words := strings.FieldsFunc(strings.ReplaceAll(name, ".", ""), func(r rune) bool { return !unicode.In(r, unicode.L, unicode.N) })
	return strings.Join(names.WithoutLegalForm(words), "")
}

// The replacer named shapes gives one spelling to Latin letters and digits that look alike.
var shapes = strings.NewReplacer("0", "o", "1", "l", "i", "l", "5", "s", "rn", "m", "vv", "w")

// Cyrillic and Greek letters, and the Latin ones that they look like.
var (
	foreignLetters = []rune("АВЕКМНОРСТУХЅІЈԚԜӀаеорсухѕіјԁԛԝһӏΑΒΕΖΗΙΚΜΝΟΡΤΥΧαικνορυχ")
	latinLetters   = []rune("abekmhopctyxsijqwlaeopcyxsijdqwhlabezhikmnoptyxaikvopux")
)

func asLatin(r rune) rune {
	if r > unicode.MaxLatin1 {
		if i := slices.Index(foreignLetters, r); i >= 0 {
			return latinLetters[i]
		}
	}
	return r
}
