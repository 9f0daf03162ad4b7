package program

import (
	"path/filepath"
	"strings"
)

// promisedFormats has the format that people and programs expect of a file with each extension.
var promisedFormats = map[string]string{
	".csv": "csv", ".json": "json", ".jsonl": "json", ".ndjson": "json",
	".xlsx": "a workbook", ".xlsm": "a workbook", ".xls": "a workbook", ".ods": "a workbook", ".numbers": "a workbook",
	".pdf": "PDF", ".html": "HTML", ".xml": "XML", ".parquet": "Parquet", ".zip": "an archive", ".gz": "compressed data",
}

// WarnOfFileName warns if the name of an output file promises another format than it gets: text, json or csv.
func (s *Session) WarnOfFileName(file, format string) {
	promised, known := promisedFormats[strings.ToLower(filepath.Ext(file))]
	if !known || promised == format {
		return
	}

	advice := "for a table that a spreadsheet opens, write CSV to a name that ends in .csv"
	if promised == "json" || promised == "csv" {
		advice = "add -o " + promised + ", or choose another name"
	}
	s.Say("WARNING: the name %s promises %s, but the file gets %s: %s", file, promised, format, advice)
}
