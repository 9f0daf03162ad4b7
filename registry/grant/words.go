package grant

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

// Words describes a request or a grant to its holder in English sentences. The sentences contain no text from the company, except
// the URL of the terms and the names of shapes. They also omit the company's name. The caller should display the name from the
// registry beside them.
type Words struct {
	Enforced []string `json:"enforced"`           // terms that the vault enforces
	Promised []string `json:"promised,omitempty"` // terms that the company promises but that no vault can enforce
}

// Words describes what the company requests.
func (a Ask) Words() Words {
	if a.SignInAlone() {
		return Words{Enforced: []string{"They learn which passport is yours, and read none of your files."}}
	}
	return a.words("They", "for "+days(a.Life)).with(a.Links)
}

// Words describes what the grant gives.
func (c *Content) Words() Words {
	until := "until " + time.Unix(c.Exp, 0).UTC().Format("2 January 2006")
	if !c.Open() {
		var links []LinkAsk
		for _, a := range c.Shown() {
			links = append(links, LinkAsk{Kind: a.Kind, Claims: a.claimNames()})
		}
		return c.words("They", until).with(links)
	}
	w := c.words("Anyone", until)
	return Words{Enforced: append(w.Enforced[:len(w.Enforced)-1], "You do not see who reads, and copies that were made stay."),
		Promised: []string{"Readers are told that the licence is " + c.Terms.URI}}
}

func (w Words) with(links []LinkAsk) Words {
	var first []string
	for _, l := range links {
		first = append(first, l.sentence())
	}
	w.Enforced = append(first, w.Enforced...)
	return w
}

func (p Permission) words(who, howLong string) (w Words) {
	if len(p.Actions) == 0 {
		return Words{[]string{"They can fetch that " + howLong + ", unless you revoke it earlier, and read none of your files."},
			p.promises()}
	}

	what := "read"
	if p.Allows(Append) && p.Allows(Read) {
		what = "read and add to"
	} else if p.Allows(Append) {
		what = "add to, but not read,"
	}

	var kinds []string
	for _, c := range p.Class {
		term, _ := dpv.PersonalData(c)
		kinds = append(kinds, term.Label)
		if term.Special {
			kinds[len(kinds)-1] += " (sensitive)"
		}
	}
	howOften := "as often as they like"
	if !p.Frequency.IsZero() {
		howOften = "at most " + often(p.Frequency)
	}

	w.Enforced = []string{
		fmt.Sprintf("%s may %s your data of this kind: %s.", who, what, strings.Join(kinds, ", ")),
		"That holds " + howLong + ", unless you revoke it earlier.",
		"They may come " + howOften + ", and you get a receipt each time.",
	}
	if p.Allows(Subscribe) {
		w.Enforced = slices.Insert(w.Enforced, 1, "They are told whenever this data changes, so that they can read it again.")
	}
	if len(p.Shapes) > 0 {
		w.Enforced = slices.Insert(w.Enforced, 1, p.shapesInWords())
	}
	w.Promised = p.promises()
	return w
}

func (p Permission) shapesInWords() string {
	shapes := strings.Join(p.Shapes, ", ")
	months := ""
	if last := strings.LastIndex(shapes, ", "); last >= 0 {
		shapes = shapes[:last] + " and " + shapes[last+2:]
	}
	if p.Since != "" {
		months = ", none from before " + MonthInWords(p.Since)
	}
	return "That covers only your " + shapes + " records" + months + ", and none of your other files."
}

// MonthInWords formats a month such as "2026-01" as "January 2026". It returns any other string unchanged.
func MonthInWords(yearMonth string) string {
	t, err := time.Parse("2006-01", yearMonth)
	if err != nil {
		return yearMonth
	}
	return t.Format("January 2006")
}

func (p Permission) promises() []string {
	purpose, _ := dpv.Purpose(p.Purpose)
	keep := "They do not say how long they keep it."
	if p.Retention != 0 {
		keep = "They keep it for at most " + days(p.Retention) + "."
	}
	all := []string{"They use it only for: " + purpose.Label + ".", keep, map[string]string{
		"":               "They do not say whether they pass it on.",
		OnwardNone:       "They pass it on to nobody.",
		OnwardProcessors: "They pass it on only to firms that work on it for them.",
	}[p.Onward]}

	if p.Consideration != nil {
		all = append(all, "You get "+p.Consideration.String()+".")
	}
	if p.Terms != nil {
		all = append(all, "Their terms are at "+p.Terms.URI)
	}
	return all
}

// String returns the consideration in words, such as "2.50 EUR every 30 days".
func (c *Consideration) String() string {
	if c.Kind == "discount" {
		return fmt.Sprintf("a discount of %d %%", c.Percent)
	}
	per := map[string]string{"once": "once", "access": "for each access"}[c.Per]
	if d, err := registry.ParseDays(c.Per); err == nil {
		per = "every " + strings.TrimPrefix(days(d), "1 ")
	}
	return c.Amount + " " + c.Currency + " " + per
}

func days(d registry.Days) string {
	if d == 1 {
		return "1 day"
	}
	return fmt.Sprintf("%d days", int(d))
}

func often(f registry.Frequency) string {
	if f.N == 1 {
		return "once in " + days(f.Per)
	}
	return fmt.Sprintf("%d times in %s", f.N, days(f.Per))
}
