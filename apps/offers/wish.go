package offers

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
)

// Limits on the number and the length of a holder's wishes.
const (
	MaxWishes     = 100
	MaxWishLength = 100 // characters
)

// Wish is a holder's saved search for offers, such as "a bicycle".
type Wish struct {
	Text  string `json:"text"`
	Until string `json:"until,omitzero"` // the last day on which the wish applies, such as 2027-03-31
}

// IsExpired reports whether the wish's last day is before today.
func (w Wish) IsExpired(today time.Time) bool {
	return w.Until != "" && w.Until < today.Format(time.DateOnly)
}

// NewWish parses a wish as the holder typed it. endDate is a day, a month, or empty. A month without a year means the next month
// of that name. If endDate is empty, the text may include the end date: "a bicycle, until March". The error's kind is Invalid.
func NewWish(text, endDate string, today time.Time) (Wish, error) {
	w := Wish{Text: names.Normalize(strings.Join(strings.Fields(text), " "))}
	if what, when, ok := strings.Cut(w.Text, " until "); ok && endDate == "" {
		w.Text = strings.TrimSuffix(what, ",")
		endDate = when
	}

	if len(ExtractKeywords(w.Text)) == 0 || utf8.RuneCountInString(w.Text) > MaxWishLength {
		return w, registry.Errorf(registry.Invalid, "describe what you are looking for in at most %d characters", MaxWishLength)
	}
	if err := names.CheckVisibleText(w.Text); err != nil {
		return w, registry.Errorf(registry.Invalid, "the wish: %v", err)
	}

	if endDate == "" {
		return w, nil
	}
	w.Until = lastDay(endDate, today)
	switch {
	case w.Until == "":
		return w, registry.Errorf(registry.Invalid, "invalid end date %.40q: expected a day such as 2027-03-15, "+
			"or a month such as March", endDate)
	case w.IsExpired(today):
		return w, registry.Errorf(registry.Invalid, "invalid end date %s: the date is in the past", w.Until)
	}
	return w, nil
}

func lastDay(typed string, today time.Time) string {
	if day, err := time.Parse("2006-1-2", typed); err == nil {
		return day.Format(time.DateOnly)
	}

	for _, layout := range []string{"2006-1", "January 2006", "Jan 2006", "January", "Jan"} {
		month, err := time.Parse(layout, typed)
		if err != nil {
			continue
		}

		year := month.Year()
		if !strings.Contains(layout, "2006") {
			year = today.Year()
			if month.Month() < today.Month() {
				year++
			}
		}
		return time.Date(year, month.Month()+1, 0, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	return ""
}
