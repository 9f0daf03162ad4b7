package names

import (
	"strings"
	"testing"
)

func TestCheckNotDeceptiveAcceptsRealNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"Société Générale", "Łódź Bank", "M&S", "O'Neill", "O’Neill & Söhne GmbH", "7-Eleven", "3M", "E*TRADE",
		"Yahoo!", "Ca$h+", "AT&T Inc.",
		"Müller – Straße 5 (Köln)", "Hawaiʻi Gas", "Azərbaycan Dəmir Yolları", "Türkiye İş Bankası",
		"Ngân hàng Ngoại thương Việt Nam",
		"Íslandsbanki hf.", "Ẹ̀kọ́ Bank", "Guarani Mba’apo g̃",
		"株式会社日立", "日立システムズ", "LINEヤフー株式会社", "東京ガス", "〇一商店", "中国工商银行", "汇丰银行（中国）有限公司", "삼성전자", "LG전자",
		"KT&G 주식회사",
		"ООО «Яндекс»", "МБОУ СОШ № 5", "ПриватБанк", "X5 Ритейл Групп", "Εθνική Τράπεζα της Ελλάδος",
		"ΔΕΗ Α.Ε.",
		"بنك مصر", "شركة stc", "بانک ملّی ایران", "بیمه\u200cهای ایران", "בנק הפועלים בע״מ", "בנק לאומי בע\"מ",
		"भारतीय स्टेट बैंक", "क्\u200dष बैंक", "ශ්\u200dරී ලංකා බැංකුව", "বাংলাদেশ ব্যাংক", "இந்தியன் வங்கி",
		"ธนาคารกรุงเทพ จำกัด (มหาชน)", "ທະນາຄານ", "ធនាគារជាតិ",
		"Հայաստան և Բանկ", "ບໍລິສັດ ໝາກ", "₹ Bank", "საქართველოს ბანკი", "የኢትዮጵያ ንግድ ባንክ",
		"မြန်မာ့စီးပွားရေးဘဏ်", "Банк Apple", "Bank १२३",
		"株式会社山﨑", "髙﨑銀行", "e-ΕΦΚΑ", "IT-Парк", "র\u200d্যাব", "ব্র্যাক ব্যাংক", "1.º de Maio", "Escola 2ª",
		"Banco Nº 5", "Escola (Nº 2)", "Colegio Mª Auxiliadora",
	} {
		if err := CheckNotDeceptive(Normalize(name)); err != nil {
			t.Errorf("Check(%q): unexpected error: %v", name, err)
		}
	}
}

// CheckNotDeceptive refuses names with invisible, look-alike or misplaced characters, with which one organisation could pose as
// another.
func TestDeceptiveNamesAreRefused(t *testing.T) {
	t.Parallel()
	cases := []struct{ what, name, wantText string }{
		{"a zero-width space", "Pay\u200bPal", "character 4, U+200B, is a character that cannot be seen here: leave it out"},
		{"a word joiner at the end", "PayPal\u2060", "character 7, U+2060"},
		{"invisible characters alone", "\u200b\u2060", "U+200B"},
		{"a Hangul filler, which is a blank letter", "\u3164", "cannot be seen"},
		{"a blank of Braille", "\u2800", "U+2800"},
		{"a soft hyphen", "Pay\u00adPal", "U+00AD"},
		{"an override of direction", "Bank\u202eknaB", "U+202E"},
		{"an isolate", "\u2066Bank\u2069", "U+2066"},
		{"a right-to-left mark", "Bank\u200f", "U+200F"},
		{"a language tag", "Bank\U000e0041", "U+E0041"},
		{"a variation selector", "Bank\ufe0f", "U+FE0F"},
		{"a joiner between Latin letters", "Pay\u200dPal", "U+200D"},
		{"a non-joiner between Latin letters", "Pay\u200cPal", "U+200C"},
		{"a non-joiner at the end of an Arabic word", "بیمه\u200c", "U+200C"},
		{"a non-joiner after a letter that never joins", "ایرا\u200cن", "U+200C"},
		{"a line end", "Bank\nof", "a control character"},
		{"a line separator", "Bank\u2028of", "a control character"},
		{"a private character", "Bank \uf8ff", "looks different on every machine"},
		{"a code point without a character", "Bank \u0378", "no character of Unicode 17"},
		{"a noncharacter", "Bank \uffff", "no character of Unicode 17"},
		{"a no-break space", "Pay\u00a0Pal", "write single plain spaces"},
		{"two spaces", "Pay  Pal", "character 5, U+0020, is a space too many"},
		{"an outer space", "PayPal ", "character 7, U+0020"},
		{"nothing but a space", " ", "U+0020"},
		{"punctuation alone", "-", "must contain a letter or a digit"},
		{
			"a Cyrillic letter among Latin ones",
			"Pаypal",
			"character 2, U+0430, is Cyrillic, and character 1, U+0050, is Latin: write each word in one script",
		},
		{"in the second word", "The Pаypal", "character 6, U+0430, is Cyrillic, and character 5, U+0050, is Latin"},
		{"a Latin letter among Cyrillic ones", "Сбeрбанк", "U+0065, is Latin"},
		{"a Cyrillic letter before an apostrophe", "О'Neill", "U+004E, is Latin"},
		{"a Greek letter among Latin ones", "Αpple", "is Latin, and character 1, U+0391, is Greek"},
		{"Katakana and Arabic", "ガス\u0628", "is Arabic"},
		{"capitals of Lisu, which look Latin", "ꓮꓑꓑꓡꓰ", "not in everyday use"},
		{"Cherokee, which looks Latin", "ᏢᎪᎩ", "not in everyday use"},
		{"a phonetic letter", "Bɑnk", "character 2, U+0251"},
		{"a click that looks like a letter", "ǀNG", "U+01C0"},
		{"mathematical letters", "𝐁ank", "another form of a plain character"},
		{"full-width letters", "ＮＴＴ", "write the plain one"},
		{"a tick that looks like the registry's", "Barclays ✔", "could be taken for a word of the registry"},
		{"an emoji", "Tuk Tuk 🚕", "a symbol"},
		{"a registered sign", "Barclays ®", "a symbol"},
		{"a stroke laid over a letter", "Bo\u0338nk", "U+0338"},
		{"a mark over a space", "Bank \u0301", "a mark without a letter"},
		{"a mark after a hyphen", "Bank-\u0301", "character 6, U+0301, is a mark without a letter"},
		{"a Cyrillic letter after a hyphen", "e-Pаypal", "character 4, U+0430, is Cyrillic, and character 3, U+0050, is Latin"},
		{"a joiner before a virama that shows nothing", "ক\u200d্য", "character 2, U+200D"},
		{"a joiner before a virama at the end", "র\u200d্", "character 2, U+200D"},
		{"an ordinal sign for a letter", "Gººgle", "character 2, U+00BA, is an ordinal sign"},
		{"an ordinal sign at the start of a word", "ºrange", "character 1, U+00BA, is an ordinal sign"},
		{"an ordinal sign in a word's second place", "Nºkia", "character 2, U+00BA, is an ordinal sign"},
		{"an ordinal sign at the end of a word", "Tescº", "character 5, U+00BA, is an ordinal sign"},
		{"the same mark twice", "Bank q\u0301\u0301", "a mark without a letter"},
		{"a Bengali four, which looks like 8, among digits", "2৪7", "a digit of another script"},
		{
			"a letter and its accent apart",
			"Socie\u0301te\u0301",
			`character 5, U+0065, is not in Unicode's composed form, NFC: write "\u00e9t\u00e9"`,
		},
	}

	for _, tt := range cases {
		if err := CheckNotDeceptive(tt.name); err == nil || !strings.Contains(err.Error(), tt.wantText) {
			t.Errorf("%s: Check(%+q) = %v, want an error with %q", tt.what, tt.name, err, tt.wantText)
		}
	}
}

// Free text may contain symbols and mixed scripts, but no invisible, control or private-use characters. The table maps each text
// to whether it is valid.
func TestCheckVisibleTextRejectsInvisibleCharacters(t *testing.T) {
	t.Parallel()
	cases := map[string]bool{
		"":                            true,
		"complaint 17 ✔ of «Pаypal»®": true,
		// In Persian, this non-joiner changes the shape of the letters, so it is allowed.
		"بیمه\u200cهای":   true,
		"lost \u202edata": false,
		"lost\u200bdata":  false,
		"lost\ndata":      false,
		"lost \uf8ff":     false,
	}

	for text, good := range cases {
		if err := CheckVisibleText(text); (err == nil) != good {
			t.Errorf("CheckText(%+q) = %v, want valid: %t", text, err, good)
		}
	}
}

// Normalize composes letters with their marks, and orders the marks, as Unicode's form NFC does.
func TestNormalizeReturnsUnicodeNFC(t *testing.T) {
	t.Parallel()
	cases := map[string]string{
		"":                    "",
		"plain":               "plain",
		"Socie\u0301te\u0301": "Soci\u00e9t\u00e9",
		"\u00e9":              "\u00e9",
		// If two marks are above a letter, their order matters.
		"u\u0308\u0304": "\u01d6",
		"\u00fc\u0304":  "\u01d6",
		"u\u0304\u0308": "\u1e7b",
		// If one mark is above a letter and the other below it, their order does not matter.
		"a\u0301\u0328":      "\u0105\u0301",
		"\u00e1\u0328":       "\u0105\u0301",
		"a\u0328\u0301":      "\u0105\u0301",
		"q\u0300\u0306":      "q\u0300\u0306",
		"O\u05ae\u0304":      "\u014c\u05ae",
		"q\u0307\u0323":      "q\u0323\u0307",
		"a\u0301b":           "\u00e1b",
		"\u095b":             "\u091c\u093c",
		"\u09c7\u09be":       "\u09cb",
		"\u304b\u3099":       "\u304c",
		"\u0628\u0651\u064e": "\u0628\u064e\u0651",
		"\u0627\u0653":       "\u0622",
		"\u212b":             "\u212b", // the Angstrom sign is left alone, unlike in full NFC
	}

	for from, to := range cases {
		if got := Normalize(from); got != to || Normalize(got) != got {
			t.Errorf("Normal(%+q) = %+q, want %+q, also when applied twice", from, got, to)
		}
	}
}

// FoldForSearch makes a search ignore case and accents: each folded query must be a prefix of its folded name.
func TestFoldedNamesIgnoreCaseAndAccents(t *testing.T) {
	t.Parallel()
	cases := map[string]string{
		"societe generale": "Société Générale",
		"LODZ":             "Łódź Bank",
		"o'neill":          "O’Neill",
		"strasse":          "Straße",
		"is bank":          "İş Bankası",
		"εθνικη":           "Εθνική Τράπεζα",
		"иогурт":           "Йогурт",
		"株式会社":             "株式会社日立",
		"malmo":            "Malmö",
		"汇丰银行(":            "汇丰银行（中国）有限公司",
		"aerø":             "Ærø",
		"société":          "Socie\u0301te\u0301",
	}

	for query, name := range cases {
		if !strings.HasPrefix(FoldForSearch(name), FoldForSearch(query)) {
			t.Errorf("%q does not find %q: their forms are %q and %q", query, name, FoldForSearch(query), FoldForSearch(name))
		}
	}

	// Folding is idempotent for every replacement in the table.
	for _, f := range folds {
		if FoldForSearch(f[0]) != f[0] {
			t.Errorf("Fold(%+q) = %+q, want it unchanged", f[0], FoldForSearch(f[0]))
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	for b.Loop() {
		if CheckNotDeceptive("Société Générale de Surveillance") != nil {
			b.Fatal("Check refused a valid name")
		}
	}
}
