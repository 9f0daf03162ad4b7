//go:build e2e && linux

package clitest

import (
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// TestConnectorCanBeMigratedToPostgres restores a connector's backup into PostgreSQL, and runs two connectors on that database.
func TestConnectorCanBeMigratedToPostgres(t *testing.T) {
	t.Parallel()
	database := storagetest.StartPostgres(t)(t)
	f := newServerFixture(t)
	f.mustRun("connector", "init", "--dir", f.file("c"), "--trust", f.file("trust.txt"), "--name", "Shop",
		"--url", "https://shop.example", "--redirect-uri", "https://shop.example/back")
	config := " --config " + f.file("c/connector.yaml") + " "

	// The start function runs a new connector. It returns the connector's JWK Set, which holds the public keys that verify its ID
	// tokens.
	start := func(name, flags string) (keys string, stop func()) {
		address := testkit.FreeAddress(t)
		connector := startCommand(t, nil, strings.Fields("connector"+config+"--api 127.0.0.1:0 --http "+address+" "+flags+
			" --data "+f.file(name))...)
		stop = func() { connector.SignalAndWait(os.Kill) }
		testkit.RetryUntilOK(t, func() error { return checkResponse("http://"+address+"/keys", `^200 .*"kid"`, 0) })

		answer, err := http.Get("http://" + address + "/keys")
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, _ := io.ReadAll(answer.Body)
		return string(body), stop
	}

	// The first connector, "own", uses its default local store.
	keys, stop := start("own", "")
	backup := func(name string) {
		expectOutput(t, nil, "connector backup"+config+"--data "+f.file(name)+" --to "+f.file(name+".backup"), program.ExitOK, "verified")
	}

	backup("own")
	stop()

	// A restore into PostgreSQL fails if the data directory contains connector.db, or if the database has already been used.
	restore := "connector restore" + config + f.file("own.backup") + " --store " + database + " --data "
	expectOutput(t, nil, restore+f.file("own"), program.ExitUsage, "connector.db exists")
	expectOutput(t, nil, restore+f.file("a"), program.ExitOK, "restored the backup")
	expectOutput(t, nil, restore+f.file("a"), program.ExitRefused, "this store has been used")

	// A restored connector must replace the backup's keys, which may have leaked. Both connectors on the shared database must end
	// up with the same new keys.
	first, _ := start("a", "--store "+database)
	if first == keys {
		t.Errorf("the restored connector publishes the keys of the backup, %s: expected new ones", keys)
	}
	if second, _ := start("b", "--store "+database); second != first {
		t.Errorf("the second connector publishes %s: expected the keys of the first, %s", second, first)
	}
	backup("b")
}
