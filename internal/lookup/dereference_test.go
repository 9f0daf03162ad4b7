package lookup

import (
	"net/url"
	"strings"
	"testing"
)

const endpoint = "https://vault.example/s/8f3c/"

// Each relative reference maps to the URL that it must resolve to, or to "" if it must be rejected.
func TestRelativeRefCannotEscapeServiceEndpoint(t *testing.T) {
	t.Parallel()
	for ref, want := range map[string]string{
		// These references stay below the endpoint.
		"":              endpoint,
		"a":             endpoint + "a",
		"a/b?x=1&y=2#f": endpoint + "a/b?x=1&y=2#f",
		"./a":           endpoint + "a",
		"a/../b":        endpoint + "b",
		"?q":            endpoint + "?q",
		"/s/8f3c/a":     endpoint + "a",
		"../8f3c/a":     endpoint + "a",
		"a%20b":         endpoint + "a%20b",
		"a+b":           endpoint + "a+b",
		"100%25":        endpoint + "100%25",
		"...":           endpoint + "...",
		".well-known":   endpoint + ".well-known",
		"a:b@c/d":       "", // "a" would be a scheme
		"./a:b":         endpoint + "a:b",
		// These paths leave the endpoint.
		"..":         "",
		"../":        "",
		"../x":       "",
		"a/../../x":  "",
		"/":          "",
		"/s":         "",
		"/s/8f3c":    "",
		"/s/8f3cc/x": "",
		"/S/8f3c/x":  "",
		// These name a host or a scheme.
		"//evil.example/s/8f3c/": "",
		"///s/8f3c/x":            "",
		"https://evil.example/":  "",
		"https:a":                "",
		"https:///s/8f3c/x":      "",
		"javascript:alert(1)":    "",
		"mailto:a@b":             "",
		// Some servers read a backslash as a slash.
		`..\x`:           "",
		`\\evil.example`: "",
		`a\..\..\..\x`:   "",
		"%5c..%5c..%5cx": "",
		"%255c..%255cx":  "",
		// These hide dot segments by encoding them, or by adding a suffix.
		"%2e%2e/x":                    "",
		"%2E%2E/x":                    "",
		".%2e/x":                      "",
		"%2e":                         "",
		"a/%2e%2e/%2e%2e/x":           "",
		"%2e%2e%2fx":                  "",
		"%252e%252e/x":                "",
		"%252e%252e%252fx":            "",
		"%25252525252e%25252525252e/": "",
		"a/%2e%2e/b":                  "", // stays inside the endpoint, but is refused as a precaution
		"..;/x":                       "",
		"..;a=b/x":                    "",
		"%2e%2e%3b/x":                 "",
		"%2e%2e%230":                  "", // becomes a fragment on a server that decodes first
		"%2e%2e%3fq":                  "",
		"%2e%2e%20/x":                 "",
		"%c0%ae%c0%ae/x":              "", // an overlong UTF-8 encoding of a dot

		// These contain control characters, or are malformed.
		"a%00":                "",
		"a%0d%0aSet-Cookie:x": "",
		"a b":                 "",
		"a\r\nX: y":           "",
		"a%":                  "",
		"a%zz":                "",
		"[::1]":               "",
		"é":                   "",
		"a#b#c":               "",
		"a|b":                 "",
		// These look suspicious, but the path stays below the endpoint.
		"@evil.example":         endpoint + "@evil.example",
		"?//evil.example/../..": endpoint + "?//evil.example/../..",
		"#%2e%2e":               endpoint + "#%2e%2e",
	} {
		got, err := locate(endpoint, ref, "")
		switch {
		case want == "" && err == nil:
			t.Errorf("%q leads to %q, want it to be refused", ref, got)
		case want != "" && (err != nil || got != want):
			t.Errorf("%q leads to %q %v, want %q", ref, got, err, want)
		}
	}

	if got, err := locate(endpoint, "a", "frag"); err != nil || got != endpoint+"a#frag" {
		t.Errorf("with a fragment: got %q, %v, want it appended", got, err)
	}
	if got, err := locate(endpoint, "a#own", "frag"); err == nil {
		t.Errorf("with two fragments: got %q, want an error", got)
	}
	if got, err := locate("https://vault.example/a%20b/", "c", ""); err != nil || got != "https://vault.example/a%20b/c" {
		t.Errorf("percent-encoded endpoint: got %q, %v, want its encoding kept", got, err)
	}
}

// Decoding must take linear time, even for input that was percent-encoded hundreds of thousands of times. If the decoder made one
// pass for each layer of encoding, this test would take minutes.
func TestNestedPercentEncodingDecodesInLinearTime(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"%" + strings.Repeat("25", 1<<19) + "2e": ".",
		strings.Repeat("%", 1<<20):               strings.Repeat("%", 1<<20),
		"%2%35%32%65":                            ".",
		"%%32%65%2":                              ".%2",
		"a%":                                     "a%",
	} {
		if got := decodeFully(in); got != want {
			t.Errorf("%.20q is decoded as %.20q, want %.20q", in, got, want)
		}
	}
}

// FuzzLocate checks that every accepted reference resolves to a URL below the endpoint. This must hold even if a server decodes
// the URL again, resolves dot segments, or treats backslashes as slashes.
func FuzzLocate(f *testing.F) {
	for _, s := range []string{"a", "../x", "%2e%2e/x", "//h", "https://h/", `..\`, "%252e%252e%252f", "?q#f", "..;/", "%2e%2e%23"} {
		f.Add(s, "")
	}
	f.Fuzz(func(t *testing.T, ref, fragment string) {
		if !consistsOf(fragment, "-._~!$&'()*+,;=:@/?") {
			return // the request's parser rejects such a fragment before locate is called
		}
		got, err := locate(endpoint, ref, fragment)
		if err != nil {
			return
		}
		if !strings.HasPrefix(got, endpoint) {
			t.Fatalf("%q leads to %q, want a URL below the endpoint", ref, got)
		}
		if strings.ContainsAny(got, "\r\n\\ ") {
			t.Fatalf("%q leads to %q, want no line break, backslash or space", ref, got)
		}

		path, _, _ := strings.Cut(strings.SplitN(got, "#", 2)[0], "?")
		for range 20 {
			u, err := url.Parse(strings.ReplaceAll(path, `\`, "/"))
			if err != nil {
				break // the decoded text is not a valid URL
			}
			if clean := u.JoinPath("."); u.Host != "vault.example" || !strings.HasPrefix(strings.TrimSuffix(clean.Path, "/")+"/", "/s/8f3c/") {
				t.Fatalf("%q leads to %q, which some read as %s", ref, got, clean)
			}
			next, err := url.PathUnescape(path)
			if err != nil || next == path {
				break
			}
			path = next
		}
	})
}

// FuzzParseResolution checks that the parser never panics, and that an accepted request has the DID from the input and at most
// one version option.
func FuzzParseResolution(f *testing.F) {
	for _, s := range []string{
		"",
		"did:x:y",
		string(testID),
		string(testID) + "?service=a&relativeRef=b%2fc",
		string(testID) + "#k",
		string(testID) + "/p?versionId=x",
	} {
		f.Add(s, "noCache=true", `{"accept":"application/did"}`, "application/did")
	}
	f.Fuzz(func(t *testing.T, target, query, body, accept string) {
		r, rerr := parseResolution(target, query, []byte(body), []string{accept})
		if rerr != nil {
			if rerr.code.Status() < 400 || rerr.detail == "" {
				t.Fatalf("%q: got the error %+v, want an error status and a detail", target, rerr)
			}
			return
		}
		if !strings.HasPrefix(target, string(r.id)) || r.versionID != "" && r.versionTime != 0 {
			t.Fatalf("%q is parsed as %+v, want its own DID and at most one kind of version", target, r)
		}
	})
}
