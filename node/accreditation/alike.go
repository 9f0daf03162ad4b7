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

// Alike is another organisation that a person could mistake for an applicant.
type Alike struct {
	ID     registry.ID        `json:"id"`
	Name   string             `json:"name"`
	Status registry.OrgStatus `json:"status"`
	By     string             `json:"by"` // "name" or "LEI"
}

func (a Alike) String() string {
	how := "its name looks like that of"
	if a.By == "LEI" {
		how = "it has the LEI of"
	}
	return fmt.Sprintf("%s %q (%s, %s)", how, a.Name, a.Status, a.ID)
}

const (
	maxAlike = 5 // for one entry; without a limit, n equal names would give n² results

	// Names of so many letters are alike also if they differ in one. Shorter ones often do so by chance, and longer
	// ones would fill the index.
	minNear, maxNear = 6, 40
)

// keysOf returns texts of which look-alikes share at least one. Each begins with the value of Alike.By. Two names that
// differ in one letter are equal once each has lost at most one. Their digits must agree: "Firm 1" is not "Firm 2".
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

// plainName returns the letters and digits of a name, in Latin where they look so, and without its legal form.
func plainName(name string) string {
	name = strings.Map(asLatin, names.Fold(strings.Map(asLatin, norm.NFKC.String(name)))) // folding changes some shapes
	words := strings.FieldsFunc(strings.ReplaceAll(name, ".", ""), func(r rune) bool { return !unicode.In(r, unicode.L, unicode.N) })
	return strings.Join(names.WithoutLegalForm(words), "")
}

// shapes gives one spelling to Latin letters and digits that look alike.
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
