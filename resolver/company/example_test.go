package company_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// A shop asks Alice for her purchases, and reads a file once she has agreed. The environment supplies a registry and her
// vault, in which a.txt contains "hello".
func Example() {
	ctx := context.Background()
	env := newExampleEnv()
	defer env.close()
	c := company.New(env.shop.Signer, env.NewResolver(), company.Options{})
	defer c.Close()

	request, err := c.Request(ctx, grant.Ask{
		Permission: grant.Permission{
			Actions: []grant.Action{grant.Read},
			Class:   []string{dpv.PersonalDataPrefix + "PurchasesAndSpendingHabit"},
			Purpose: dpv.PurposePrefix + "ServicePersonalisation",
		},
		Life:        90,
		RedirectURI: "https://shop.example/back",
	}, time.Hour)

	if err != nil {
		log.Fatal(err)
	}

	// Alice opens the link and approves the request. Her browser is redirected back with the response.
	back := env.aliceApproves(request.Link("https://wallet.example/"))

	access, err := c.Accept(ctx, request, query(back))
	if err != nil {
		log.Fatal(err)
	}
	file, err := access.Client().Get(access.Locations()[0] + "a.txt")
	if err != nil {
		log.Fatal(err)
	}
	defer file.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(file.Body, 1<<20))
	fmt.Println(file.Status, string(text))
	// Output: 200 OK hello
}

// A company stores a grant's text, and resumes its access later. Alice revokes the grant after the company's first visit.
func ExampleCompany_Resume() {
	ctx := context.Background()
	env := newExampleEnv()
	defer env.close()
	stored := env.alice.GiveGrant(env.vault, env.DraftGrant(env.vault, env.shop, env.path)).Text()

	c := company.New(env.shop.Signer, env.NewResolver(), company.Options{
		OnReplaced: func(_, successor *grant.Grant) { stored = successor.Text() },
	})
	defer c.Close()

	for range 2 {
		g, err := grant.Parse(stored)
		if err != nil {
			log.Fatal(err)
		}
		switch access, err := c.Resume(ctx, g); {
		case errors.Is(err, grant.Revoked), errors.Is(err, grant.Expired):
			fmt.Println("it has ended: forget the grant")
		case err != nil:
			log.Fatal(err)
		default:
			files, _ := access.Files(ctx, access.Locations()[0])
			fmt.Println("the strand has", files[0].Name)
		}
		_, _ = env.alice.SessionAt(env.vault).Revoke(ctx, g.Name)
	}
	// Output:
	// the strand has a.txt
	// it has ended: forget the grant
}

// exampleEnv provides the test fixture (a scene) to examples, which have no testing.T. It implements the few testing.TB methods
// that the fixture calls.
type exampleEnv struct {
	testing.TB
	*scene
	cleanups []func()
}

func newExampleEnv() *exampleEnv {
	t := new(exampleEnv)
	t.scene = sceneIn(gatetest.New(t))
	return t
}

func (t *exampleEnv) aliceApproves(link string) (back string) {
	request, err := grant.ParseLink(link)
	if err != nil {
		log.Fatal(err)
	}
	return request.Approved(t.alice.GiveGrant(t.vault, request.Approve(t.vault.ID, []string{t.path}, 1, 0, time.Now())))
}

func (t *exampleEnv) Helper()                  {}
func (t *exampleEnv) Fatal(args ...any)        { log.Fatal(args...) }
func (t *exampleEnv) Context() context.Context { return context.Background() }
func (t *exampleEnv) Cleanup(f func())         { t.cleanups = append(t.cleanups, f) }

func (t *exampleEnv) TempDir() string {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func (t *exampleEnv) close() {
	for _, f := range slices.Backward(t.cleanups) {
		f()
	}
}
