//go:build e2e && linux

package distance

import (
	"bufio"
	"encoding/json/v2"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
)

// application is a Python script that stands in for the company's application. It runs one SQL statement per input line, and
// prints each result's first value, or the error.
const application = `
import json, sqlite3, sys
db = sqlite3.connect(sys.argv[1], timeout=120, isolation_level=None)
for line in sys.stdin:
    statement, *values = json.loads(line)
    try:
        rows = db.execute(statement, values).fetchall()
        print(json.dumps({"value": str(rows[0][0]) if rows else ""}), flush=True)
    except sqlite3.Error as error:
        print(json.dumps({"error": str(error)}), flush=True)
`

// A CustomerTable is a company's database, which docs/recipes/customers.py keeps up to date. It is not safe for concurrent use.
type CustomerTable struct {
	Worker *Server // the process that runs the recipe

	world      *World
	statements io.Writer
	results    *bufio.Reader
}

// StartCustomerTable starts the recipe against the resolver s. The argument holds extra environment variables, as NAME=VALUE.
func (s *Server) StartCustomerTable(settings string) *CustomerTable {
	w := s.Site.world
	name := s.Name + "-table"
	w.Must(os.Mkdir(w.Path(name), 0o700))

	python := s.Site.WithCommandPrefix("env", "-C", name).WithEnv("RESOLVER=" + s.URL).WithEnv(strings.Fields(settings)...)
	python.Program = "python3"
	t := &CustomerTable{Worker: &Server{Process: python.NewServer(name, ""), Site: s.Site}, world: w}
	t.Worker.Args = []string{filepath.Join(e2e.RepoRoot(), "docs", "recipes", "customers.py")}
	t.Worker.Start()

	// Wait for WAL mode before connecting: the recipe cannot change SQLite's journal_mode while another connection reads.
	database := w.Path(filepath.Join(name, "customers.db"))
	w.Await("the recipe's database", func() error {
		_, err := os.Stat(database + "-wal")
		return err
	})
	t.open(database)
	w.Await("the recipe's tables", func() error {
		_, err := t.try("SELECT count(*) FROM usable")
		return err
	})
	return t
}

func (t *CustomerTable) open(database string) {
	w := t.world
	cmd := exec.CommandContext(w.Ctx, "python3", "-c", application, database)
	statements, err := cmd.StdinPipe()
	w.Must(err)
	results, err := cmd.StdoutPipe()
	w.Must(err)
	w.Must(cmd.Start())
	go func() { _ = cmd.Wait() }() // cancelling w.Ctx kills the process

	t.statements = statements
	t.results = bufio.NewReader(results)
}

func (t *CustomerTable) try(statement string, values ...any) (string, error) {
	line, err := json.Marshal(append([]any{statement}, values...))
	t.world.Must(err)
	_, err = fmt.Fprintf(t.statements, "%s\n", line)
	t.world.Must(err)
	line, err = t.results.ReadBytes('\n')
	t.world.Must(err)

	var result map[string]string
	t.world.Must(json.Unmarshal(line, &result))
	if result["error"] != "" {
		return "", fmt.Errorf("%s: %s", statement, result["error"])
	}
	return result["value"], nil
}

// Query runs an SQL statement, and returns the first value of its result, or "".
func (t *CustomerTable) Query(statement string, values ...any) string {
	value, err := t.try(statement, values...)
	t.world.Must(err)
	return value
}

// Count returns the number of rows that an SQL FROM clause selects, such as "customers WHERE clean".
func (t *CustomerTable) Count(from string, values ...any) (count int) {
	_, err := fmt.Sscan(t.Query("SELECT count(*) FROM "+from, values...), &count)
	t.world.Must(err)
	return count
}

// Add inserts a row for each of the given customers.
func (t *CustomerTable) Add(ids ...registry.ID) {
	list, err := json.Marshal(ids)
	t.world.Must(err)
	t.Query("INSERT INTO customers (id) SELECT value FROM json_each(?)", string(list))
}

// CheckPerson returns an error unless p's row is usable, and has the newest operation.
func (t *CustomerTable) CheckPerson(p *Person) error {
	text := t.Query("SELECT record FROM usable WHERE id = ?", p.ID)
	if text == "" {
		return fmt.Errorf("the row of %s is not usable: %s", p.ID, t.Query("SELECT problem FROM customers WHERE id = ?", p.ID))
	}

	var r wire.Record
	t.world.Must(wire.Decode([]byte(text), &r))
	return p.CheckRecord(r)
}
