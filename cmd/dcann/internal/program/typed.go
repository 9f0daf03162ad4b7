package program

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"golang.org/x/net/idna"

	"github.com/dcann/dcann/internal/input"
)

// SetFlag sets a flag from user input on the command line, in the environment or in a file. The flag's type, choices and name
// determine how the value is parsed. The error includes neither the flag's name nor the value.
func SetFlag(f *pflag.Flag, userInput string) error {
	switch f.Value.(type) {
	case typedValue, typedList:
		return f.Value.Set(userInput)
	}
	return set(f, f.Value, userInput)
}

func set(f *pflag.Flag, value pflag.Value, typed string) error {
	delete(f.Annotations, warningAnnotation)
	if off := f.Annotations[neverAnnotation]; off != nil && IsOffValue(typed) {
		return value.Set(off[0])
	}

	if err := checkUnambiguous(value.Type(), typed); err != nil {
		return err
	}
	if err := setByType(f, value, typed); err != nil {
		return err
	}
	if warning := valueWarning(f); warning != "" {
		annotate(f, warningAnnotation, warning)
	}
	return nil
}

func setByType(f *pflag.Flag, value pflag.Value, typed string) (err error) {
	switch value.Type() {
	case "duration":
		d, err := input.ParseDuration(typed)
		if err != nil {
			return err
		}
		typed = d.String()
	case "bool":
		yes, err := input.ParseBool(typed)
		if err != nil {
			return err
		}
		typed = strconv.FormatBool(yes)
	case "int", "int64", "uint", "uint64":
		if f.Name == "discount" {
			typed = strings.TrimSuffix(input.TrimSpaceAndQuotes(typed), "%")
		}
		return expecting(value.Set(input.NormaliseInt(typed)), "a whole number")
	case "float64":
		return expecting(value.Set(input.TrimSpaceAndQuotes(typed)), "a number such as 2.5")
	case "string", "stringArray":
		typed, err = clean(f, typed)
	case "stringSlice":
		typed, err = cleanList(f, typed)
	}
	if err != nil {
		return err
	}

	return value.Set(typed)
}

func expecting(err error, what string) error {
	switch {
	case errors.Is(err, strconv.ErrRange):
		return errors.New("the number is too large")
	case err != nil:
		return errors.New("expected " + what)
	}
	return nil
}

// cleanList cleans each item of a list, which pflag reads as a line of CSV. A line break separates items as a comma does.
func cleanList(f *pflag.Flag, typed string) (string, error) {
	reader := csv.NewReader(strings.NewReader(typed))
	reader.FieldsPerRecord = -1
	lines, err := reader.ReadAll()
	if err != nil || lines == nil {
		return typed, err
	}

	var items []string
	for _, line := range lines {
		if last := len(line) - 1; len(lines) > 1 && strings.TrimSpace(line[last]) == "" { // a blank line, or a trailing comma
			line = line[:last]
		}
		items = append(items, line...)
	}

	for i, item := range items {
		if i > 0 {
			item = strings.TrimLeft(item, " ")
		}
		items[i], err = clean(f, item)
		if err != nil && len(items) > 1 {
			return "", fmt.Errorf("%q: %w", item, err)
		}
		if err != nil {
			return "", err
		}
	}

	var line bytes.Buffer
	err = csv.NewWriter(&line).WriteAll([][]string{items})
	return line.String(), err
}

// The function clean normalises a string flag's value. It returns most unparsable values unchanged. Rejecting them is left to the
// command, because only the command knows which other values the flag accepts. Free text and file names are not changed.
func clean(f *pflag.Flag, typed string) (string, error) {
	if typed == "" {
		return "", nil
	}
	if choices := f.Annotations[choicesAnnotation]; choices != nil {
		if choice, err := input.ParseChoice(typed, choices...); err == nil || input.ClosestMatches(typed, choices) != nil {
			return choice, err
		}
		return typed, nil
	}

	switch f.Name {
	case "class":
		return input.Classes.ParseTerm(typed)
	case "purpose":
		return input.Purposes.ParseTerm(typed)
	case "life", "retention":
		return input.NormaliseDays(typed), nil
	case "frequency":
		return input.NormaliseFrequency(typed), nil
	case "country", "jurisdiction":
		if f.Value.Type() == "string" { // in "dcann zone", --country is a list of files, not a country code
			country, err := input.ParseCountry(typed)
			return string(country), err
		}
	case "follow":
		if strings.EqualFold(input.TrimSpaceAndQuotes(typed), "all") {
			return "all", nil
		}
		country, err := input.ParseCountry(typed)
		return string(country), err
	case "undo", "version":
		if op, err := input.ParseOpID(typed); err == nil {
			return string(op), nil
		}
	case "log-level", "log-format":
		return strings.Replace(strings.ToLower(input.TrimSpaceAndQuotes(typed)), "warning", "warn", 1), nil
	case "operator", "contact", "name":
		return strings.TrimSpace(typed), nil
	case "lei":
		return strings.ToUpper(input.CleanToken(typed)), nil
	case "domain":
		return cleanDomain(typed)
	case "provider", "to", "passport":
		return NormaliseID(typed), nil
	case "registry", "to-registry", "endpoint", "redirect-uri", "wallet-url", "terms", "location", "licence", "upstream",
		"bucket-endpoint", "http", "listen", "monitor", "node-listen", "node-address", "log-host", "origin", "trusted-proxies",
		"invitation", "after":
		return afterComma.ReplaceAllString(input.TrimSpaceAndQuotes(typed), ",$1"), nil
	}
	return typed, nil
}

// cleanDomain rejects an internationalised name, and shows its ASCII form in the error. It does not convert the name silently,
// because a look-alike letter would yield a different domain.
func cleanDomain(typed string) (string, error) {
	domain := strings.ToLower(input.CleanToken(typed))
	if ascii, err := idna.Lookup.ToASCII(domain); err == nil && ascii != domain {
		return "", fmt.Errorf("expected the name's ASCII form, which is %s", ascii)
	}
	return domain, nil
}

var afterComma = regexp.MustCompile(`, +(https?://)`)

// NormaliseID returns its argument in canonical form if it is an identifier, and otherwise unchanged.
func NormaliseID(userInput string) string {
	if id, err := input.ParseID(userInput); err == nil {
		return string(id)
	}
	return userInput
}

// typedValue wraps a flag's value so that it parses input as SetFlag does.
type typedValue struct {
	pflag.Value
	flag *pflag.Flag
}

func (v typedValue) Set(typed string) error { return set(v.flag, v.Value, typed) }

// typedList is a typedValue that also implements pflag.SliceValue.
type typedList struct {
	typedValue
	pflag.SliceValue
}

// NormaliseFlagInput wraps the flags' values so that command-line input is parsed as by SetFlag.
func NormaliseFlagInput(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		// Do not wrap a YAML value, because the config file reader must recognise its type.
		if f.Value.Type() == "YAML" {
			return
		}

		value := typedValue{f.Value, f}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			f.Value = typedList{value, list}
		} else {
			f.Value = value
		}
		// pflag's help omits a default of "0s" or "[]" only if the value has one of pflag's own types. The wrapper does not.
		if slices.Contains([]string{"0s", "[]"}, f.DefValue) {
			f.DefValue = ""
		}
	})
}
