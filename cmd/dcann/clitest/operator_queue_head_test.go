package clitest

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// An applicant renames itself after the queue was exported as CSV. Each row's "head" cell names the operation that was reviewed.
// "dcann org accredit" must use that cell to detect the change, no matter how the reviewer has edited the file.
func TestAccreditationFailsIfApplicantChangedSinceReview(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Tea Shop")
		export := func() (header, row, head string) {
			header, row, _ = strings.Cut(a.mustRun("org", "queue", "-o", "csv"), "\n")
			cells, err := csv.NewReader(strings.NewReader(row)).Read()
			if err != nil {
				t.Fatal(err)
			}
			return header + "\n", row, cells[len(cells)-1]
		}
		header, reviewed, oldHead := export()
		a.update(id, "--name", "Savings Bank")
		_, current, newHead := export()

		expect := func(code int, pattern string, lists map[string]string) {
			for name, list := range lists {
				a.expect(code, pattern, "org", "accredit", "--unsigned", a.file(name+".json"), a.writeFile(name+".csv", list))
			}
		}
		expect(program.ExitRefused, "has changed since the list was made", map[string]string{
			"header":            header + reviewed,
			"no-header":         reviewed,
			"capitals":          strings.ToUpper(header) + reviewed,
			"other-heading":     "id;version\n" + id + ";" + oldHead,
			"contact-has-later": strings.Replace(reviewed, "anna@firm.example", newHead, 1),
			"beside-person":     "id,Head,version\n" + id + ",," + oldHead,
			"damaged-head":      "id,Head\n" + id + "," + newHead[:20],
			"semicolon-note":    strings.TrimSpace(header) + ";\r\n" + strings.TrimSpace(reviewed) + ";ok\r\n",
			"comment":           strings.TrimSpace(reviewed) + " # checked",
		})
		emptied := strings.Replace(reviewed, ","+oldHead, ",", 1)
		expect(program.ExitRefused, "has lost its head cell", map[string]string{
			"emptied":           header + emptied,
			"emptied-no-header": emptied,
			"emptied-capitals":  strings.ToUpper(header) + strings.Replace(emptied, "anna@firm.example", newHead, 1),
			"column-deleted":    strings.Replace(header, ",head", "", 1) + strings.Replace(reviewed, ","+oldHead, "", 1),
		})

		// With several files, each file's own header applies.
		a.expect(program.ExitRefused, "has lost its head cell", "org", "accredit", "--unsigned", a.file("two.json"),
			a.writeFile("first.csv", "note,id\n"+"none,"+unregisteredID), a.writeFile("second.csv", "id,head\n"+id+","))

		expect(program.ExitOK, "prepared", map[string]string{
			"unchanged":       current,
			"unchanged-note":  strings.TrimSpace(header) + ";\n" + strings.TrimSpace(current) + ";ok",
			"applied-with":    "id,applied_with,head\n" + id + "," + oldHead + "," + newHead,
			"heading-decides": "id,contact,Head\n" + id + "," + oldHead + "," + newHead,
			"no-head":         "id,note\n" + id + ",called them",
			"headed-id":       "id\n" + id,
			"head-is-person":  "id,Head\n" + id + ",Anna Meier",
			"person-and-head": "id,Head,head\n" + id + ",Anna Meier," + newHead,
		})
	})
}
