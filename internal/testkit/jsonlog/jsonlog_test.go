package jsonlog

import "testing"

func TestMalformedJSONLogIsRejected(t *testing.T) {
	const start = `{"time":"t","level":"INFO","msg":"m"`
	for log, isGood := range map[string]bool{
		start + `,"a":true}` + "\n\n" + start + `,"a":false}` + "\n" + start + `,"a":null}`: true,

		"dcann: error: text":                            false,
		`{"message":"text"}`:                            false,
		start + ",\n" + `"a":1}`:                        false,
		start + `,"time":"1s"}`:                         false,
		start + `,"a":"b"}` + "\n" + start + `,"a":{}}`: false,
	} {
		if err := ValidateLines(log); (err == nil) != isGood {
			t.Errorf("%s: got %v, want it to be accepted: %t", log, err, isGood)
		}
	}
}
