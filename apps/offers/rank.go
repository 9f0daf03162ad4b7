package offers

import (
	"cmp"
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/registry"
)

// RankedOffer is an offer with the wishes and tags that it matches. Both are empty if the offer matches nothing.
type RankedOffer struct {
	ListedOffer
	Wishes, Tags []string // the holder's wishes and tags that match the offer

	worth *big.Int // an amount in ten-thousandths of the currency unit, or a discount in percent
	group string   // the currency; empty if the offer pays no money
}

// MatchesWishOrTag reports whether the offer matches any of the holder's wishes or tags.
func (r RankedOffer) MatchesWishOrTag() bool { return len(r.Wishes)+len(r.Tags) > 0 }

// Rank matches offers against the holder's tags and wishes, and sorts them by their value to the holder. See apps/DESIGN.md for
// the rules. registry/client/js/matching.js implements the same ranking, and both are tested against testdata/vectors.json.
func Rank(offers []ListedOffer, holderTags []string, wishes []Wish, today time.Time) []RankedOffer {
	wishes = slices.DeleteFunc(slices.Clone(wishes), func(w Wish) bool { return w.IsExpired(today) })
	holderTags = slices.Compact(slices.Sorted(slices.Values(holderTags)))
	wished := make([][]string, len(wishes))
	tagged := make([]string, len(holderTags))
	for i, w := range wishes {
		wished[i] = ExtractKeywords(w.Text)
	}
	for i, tag := range holderTags {
		tagged[i] = stem(tag)
	}

	ranked := make([]RankedOffer, len(offers))
	uses := map[string]int{}
	for i, o := range offers {
		r := RankedOffer{ListedOffer: o}
		var own []string
		for _, tag := range o.Tags {
			own = append(own, stem(tag))
		}

		words := ExtractKeywords(o.Title + " " + strings.Join(o.Tags, " "))
		for i, wish := range wished {
			isTag := func(word string) bool { return slices.Contains(own, word) }
			lacks := func(word string) bool { return !slices.Contains(words, word) }
			if len(wish) > 0 && (slices.ContainsFunc(wish, isTag) || !slices.ContainsFunc(wish, lacks)) {
				r.Wishes = append(r.Wishes, wishes[i].Text)
			}
		}
		for i, tag := range tagged {
			if slices.Contains(own, tag) {
				r.Tags = append(r.Tags, holderTags[i])
			}
		}

		r.worth, r.group = worth(o)
		if r.group != "" {
			uses[r.group]++
		}
		ranked[i] = r
	}

	slices.SortFunc(ranked, func(a, b RankedOffer) int {
		return cmp.Or(cmp.Compare(uses[b.group], uses[a.group]), cmp.Compare(a.group, b.group), b.worth.Cmp(a.worth),
			cmp.Compare(a.Life, b.Life), cmp.Compare(a.Company, b.Company), cmp.Compare(a.ID, b.ID))
	})
	return ranked
}

// worth returns the offer's value to the holder over the grant's whole lifetime. A per-access payment is counted once, since the
// company may never access the data again.
func worth(o ListedOffer) (_ *big.Int, currency string) {
	c := o.Consideration
	if c == nil {
		return new(big.Int), ""
	}
	if c.Kind != "money" {
		return big.NewInt(int64(c.Percent)), ""
	}

	whole, fraction, _ := strings.Cut(c.Amount, ".")
	amount, _ := new(big.Int).SetString(whole+(fraction + "0000")[:4], 10) // grant.ParseOffer has checked it
	if period, err := registry.ParseDays(c.Per); err == nil {
		amount.Mul(amount, big.NewInt(int64(o.Life)))
		amount.Quo(amount, big.NewInt(int64(period)))
	}
	if amount.Sign() == 0 { // otherwise an offer of zero money would rank above every discount
		return amount, ""
	}
	return amount, c.Currency
}

// fillers lists the English and German stop words, which matching ignores.
var fillers = strings.Fields(`a an and for i in like my need new of on or some the to want with would
	brauche das dem den der die ein eine einen einem fur ich im mein meine meinen mit mochte neue neuen neuer neues oder
	suche und von zu`)

// ExtractKeywords returns the words of a text that are used for matching. It lower-cases them, strips accents and a plural "s",
// and drops stop words.
func ExtractKeywords(text string) (words []string) {
	plain := strings.Map(func(c rune) rune {
		if unicode.IsMark(c) || c == '\'' || c == '’' {
			return -1
		}
		return unicode.ToLower(c)
	}, norm.NFKD.String(text))
	plain = strings.NewReplacer("ß", "ss", "ς", "σ").Replace(plain)
	for word := range strings.FieldsFuncSeq(plain, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsNumber(c) }) {
		if !slices.Contains(fillers, word) {
			words = append(words, stem(word))
		}
	}
	return words
}

func stem(word string) string {
	if cut, plural := strings.CutSuffix(word, "s"); plural && len([]rune(cut)) > 2 {
		return cut
	}
	return word
}
