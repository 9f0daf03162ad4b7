package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const gateOpenAPI = "internal/gatecmd/openapi.yaml"

// gateContract compares the answers of a gate with its OpenAPI file. It is safe for concurrent use.
type gateContract struct {
	t    *testing.T
	file any

	mu       sync.Mutex
	compiler *jsonschema.Compiler
	seen     map[string]bool // by operation and status
}

func readGateContract(t *testing.T) *gateContract {
	c := &gateContract{t: t, compiler: jsonschema.NewCompiler(), seen: map[string]bool{}}
	text, err := os.ReadFile(gateOpenAPI)
	err = errors.Join(err, yaml.Unmarshal(text, &c.file))
	forbidOtherMembers(c.file)
	c.compiler.AssertFormat()
	if err = errors.Join(err, c.compiler.AddResource("urn:gate", c.file)); err != nil {
		t.Fatal(err)
	}
	return c
}

// forbidOtherMembers makes a member that the file does not describe an error. Clients must ignore such members.
func forbidOtherMembers(v any) {
	if m, ok := v.(map[string]any); ok {
		for _, below := range m {
			forbidOtherMembers(below)
		}
		if m["type"] == "object" {
			m["additionalProperties"] = false
		}
	}
}

// at returns the object at a JSON pointer, or nil, and its pointer after all references.
func (c *gateContract) at(pointer string) (map[string]any, string) {
	m, _ := c.file.(map[string]any)
	for _, name := range strings.Split(pointer, "/")[1:] {
		m, _ = m[strings.ReplaceAll(name, "~1", "/")].(map[string]any)
	}
	if ref, ok := m["$ref"].(string); ok {
		return c.at(ref)
	}
	return m, pointer
}

func member(name string) string { return "/" + strings.ReplaceAll(name, "/", "~1") }

var lastSegment = regexp.MustCompile(`^(/dcann/(places|grants|deleted)/)[^/]+$`)

// template returns the path in the file that matches that of a request.
func (c *gateContract) template(path string) string {
	if strings.HasPrefix(path, vault.WellKnown) {
		return vault.WellKnown
	}
	switch path = strings.TrimPrefix(path, "/v"); {
	case strings.HasPrefix(path, "/dcann/grants/"):
		return lastSegment.ReplaceAllString(path, "$1{name}")
	case strings.HasPrefix(path, "/dcann/"):
		return lastSegment.ReplaceAllString(path, "$1{id}")
	case strings.HasSuffix(path, "/"):
		return "/{folder}/"
	}
	return "/{file}"
}

// check reports to the test how an answer differs from the file. The body can still be read afterwards.
func (c *gateContract) check(r *http.Request, answer *http.Response) {
	operation := "#/paths" + member(c.template(r.URL.Path)) + member(strings.ToLower(r.Method))
	response, pointer := c.at(operation + "/responses/" + strconv.Itoa(answer.StatusCode))
	if response == nil && answer.StatusCode >= 400 {
		response, pointer = c.at(operation + "/responses/default")
	}
	err := errors.New("the file has no such answer")
	if response != nil {
		err = errors.Join(c.checkHeaders(pointer, answer.Header), c.checkBody(pointer, answer))
	}
	if err != nil {
		c.t.Errorf("%s %s, status %d, is not as %s says: %v", r.Method, r.URL.Path, answer.StatusCode, gateOpenAPI, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen[operation+"/responses/"+strconv.Itoa(answer.StatusCode)] = true
}

func (c *gateContract) checkHeaders(response string, got http.Header) (err error) {
	headers, _ := c.at(response + "/headers")
	for name, h := range headers {
		if got.Get(name) != "" || h.(map[string]any)["required"] == true {
			err = errors.Join(err, c.validate(response+"/headers/"+name+"/schema", got.Get(name)))
		}
	}
	return err
}

func (c *gateContract) checkBody(response string, answer *http.Response) (err error) {
	content, _ := c.at(response + "/content")
	mediaType, _, _ := mime.ParseMediaType(answer.Header.Get("Content-Type"))
	switch {
	case content["*/*"] != nil, content == nil && answer.ContentLength <= 0:
		return nil
	case content[mediaType] == nil:
		return fmt.Errorf("the file has no media type %q", mediaType)
	case !strings.HasSuffix(mediaType, "json"):
		return nil
	}
	body, cut := io.ReadAll(answer.Body)
	answer.Body.Close()
	if answer.Body = io.NopCloser(bytes.NewReader(body)); cut != nil {
		return nil // the gate was killed, and the client finds no whole JSON
	}
	for values := json.NewDecoder(bytes.NewReader(body)); err == nil && values.More(); {
		var v any
		if err = values.Decode(&v); err == nil {
			err = c.validate(response+"/content"+member(mediaType)+"/schema", v)
		}
	}
	return err
}

func (c *gateContract) validate(schema string, v any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	compiled, err := c.compiler.Compile("urn:gate" + schema)
	if err != nil {
		return err
	}
	return compiled.Validate(v)
}

// TestGateContract gets every successful answer that the OpenAPI file has from a real gate. The scene compares
// the answers of all tests with the file.
func TestGateContract(t *testing.T) {
	t.Parallel()
	s := newGateScene(t, "")
	s.start()
	ctx, c := t.Context(), s.settle("")
	text, err := os.ReadFile(gateOpenAPI)
	if _, served := s.get(s, gateIssuer+"dcann/openapi.yaml"); err != nil || served != string(text) {
		t.Errorf("the gate serves another file: %v", err)
	}
	s.get(s, gateIssuer+"dcann/livez")
	s.get(s, gateIssuer+"dcann/readyz")
	if status, _ := s.get(s, gateIssuer+s.path+"/a.txt"); status != http.StatusUnauthorized {
		t.Errorf("status %d without a token", status)
	}
	name := c.mustGive()
	c.shopGets(name, "")
	token, err := c.Token(ctx)
	s.check(err)
	for header, value := range map[string]string{"Range": "bytes=1-2", "If-None-Match": "*"} {
		r, _ := http.NewRequest(http.MethodGet, gateIssuer+s.path+"/a.txt", nil)
		r.Header = http.Header{header: {value}, "Authorization": {"Bearer " + token.AccessToken}}
		answer, err := s.RoundTrip(r)
		s.check(err)
		answer.Body.Close()
	}
	_, err = c.under(name).Append(ctx, s.path, vault.Upload{Body: strings.NewReader("x"), Size: 1})
	s.check(errors.Join(err, c.put("a.txt", "again"), c.put("b/c.txt", "c"), c.Delete(ctx, s.path, "a.txt")))
	deleted, err := c.Deleted(ctx)
	s.check(err)
	version, err := c.GetDeleted(ctx, deleted[0].ID)
	s.check(err)
	s.check(version.Body.Close())
	_, err = c.Move(ctx, "purchases", vault.PlaceRequest{Path: s.path, To: vault.End{Provider: s.shop, Path: "s/next"}})
	s.check(err)
	s.check(c.Undelete(ctx, deleted[0].ID))
	_, err = c.Files(ctx, s.path)
	s.check(err)
	s.check(c.confirm(name))
	_, err = c.Revoke(ctx, name)
	s.check(err)
	c.shopGets(name, grant.Revoked)
	for _, err := range c.Receipts(ctx, "") {
		s.check(err)
	}
	_, err = c.Gate.As(c.shop, vault.ScopeGrantee).News(ctx, "")
	s.check(err)
	s.check(c.DeletePlace(ctx, "purchases", s.path))

	paths, _ := s.contract.at("#/paths")
	for path, item := range paths {
		for method := range item.(map[string]any) {
			pointer := "#/paths" + member(path) + member(method) + "/responses"
			responses, _ := s.contract.at(pointer)
			for _, status := range slices.Sorted(maps.Keys(responses)) {
				if status < "400" && !s.contract.seen[pointer+"/"+status] {
					t.Errorf("%s %s never answered %s", method, path, status)
				}
			}
		}
	}
}

// confirm deposits a grant again.
func (c *gateClient) confirm(name grant.Name) error {
	all, err := c.Holder(c.scene.t.Context())
	if err != nil {
		return err
	}
	g, err := grant.Parse(all.Grants[slices.IndexFunc(all.Grants, func(h vault.Held) bool { return h.Name == name })].Grant)
	if err == nil {
		_, err = c.Deposit(c.scene.t.Context(), g)
	}
	return err
}

// TestGateContractHasEveryReason compares the reasons in the OpenAPI file, and their statuses, with the code.
func TestGateContractHasEveryReason(t *testing.T) {
	t.Parallel()
	want, got := map[string]string{}, map[string]string{}
	for _, file := range []string{"../../registry/grant/errors.go", "../../registry/vault/problem.go"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`Reason = "(.+?)"`).FindAllStringSubmatch(string(text), -1) {
			if r := grant.Reason(m[1]); r != vault.Unreachable && r != vault.WrongGate { // only the client gives these
				want[m[1]] = strconv.Itoa(vault.StatusOf(r))
			}
		}
	}
	schema, _ := readGateContract(t).at("#/components/schemas/Reason")
	for _, group := range schema["oneOf"].([]any) {
		for _, reason := range group.(map[string]any)["enum"].([]any) {
			got[reason.(string)] = group.(map[string]any)["title"].(string)
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("%s has\n%v\nthe code has\n%v", gateOpenAPI, got, want)
	}
}
