package main

import (
	"compress/gzip"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var completions = [][2]string{
	{"bash", "share/bash-completion/completions/dcann"},
	{"zsh", "share/zsh/site-functions/_dcann"},
	{"fish", "share/fish/vendor_completions.d/dcann.fish"},
	{"powershell", docDir + "completion.ps1"},
}

// sharedFiles returns manual pages, completions, documents and examples.
func (r *release) sharedFiles(program string, commands []command) (files []file, err error) {
	for _, c := range commands {
		files = append(files, text("share/man/man1/"+pageName(c.path)+".1.gz", compress(r.manualPage(c), gzip.BestCompression)))
	}
	for _, c := range completions {
		script, err := ask(program, "completion", c[0])
		if err != nil {
			return nil, err
		}
		files = append(files, text(c[1], []byte(script)))
	}
	documents, err := r.documents()
	return append(files, documents...), err
}

// command holds the parsed help of one dcann command.
type command struct {
	path, short string            // the full command, beginning with "dcann", and its summary
	sections    map[string]string // keyed by help heading; "Description" holds the text before the first heading
	below       [][2]string       // the path and summary of each subcommand
}

var (
	heading = regexp.MustCompile(`(?m)^(Usage|Aliases|Examples|(?:Available|Other) Commands|Commands for .*|Flags|Global Flags):\n|^Use ".*--help".*\n`)
	flagRow = regexp.MustCompile(`^ {2,6}((?:-\w, )?--\S+(?: \S+)?) {2,}(.*)`)
)

// readCommands parses the help of the command at path, and of all its subcommands.
func readCommands(program, path, short string) ([]command, error) {
	help, err := ask(program, append(strings.Fields(path)[1:], "--help")...)
	if err != nil {
		return nil, err
	}
	c := command{path: path, short: short, sections: map[string]string{}}
	headings := heading.FindAllStringSubmatch(help, -1)
	for i, body := range heading.Split(help, -1) {
		if i == 0 {
			c.sections["Description"] = strings.Trim(body, "\n")
		} else {
			c.sections[headings[i-1][1]] = strings.Trim(body, "\n")
		}
	}

	listed := c.sections["Available Commands"]
	if path == "dcann" {
		if listed, err = rootCommands(program); err != nil {
			return nil, err
		}
	}

	var all []command
	for _, line := range slices.Sorted(strings.Lines(listed)) {
		name, short, _ := strings.Cut(strings.TrimSpace(line), " ")
		if path == "dcann" && (name == "help" || name == "completion") {
			continue
		}
		below, err := readCommands(program, path+" "+name, strings.TrimSpace(short))
		if err != nil {
			return nil, err
		}
		c.below = append(c.below, [2]string{below[0].path, below[0].short})
		all = append(all, below...)
	}
	return append([]command{c}, all...), nil
}

// rootCommands returns a line with the name and the summary of each top-level command. It reads the shell completions, because
// "dcann --help" has no summary for most commands.
func rootCommands(program string) (string, error) {
	completed, err := ask(program, "__complete", "")
	if err != nil {
		return "", err
	}
	listed, _, _ := strings.Cut(completed, "\n:") // cobra's output ends with the line ":DIRECTIVE"
	return strings.ReplaceAll(listed, "\t", " "), nil
}

func pageName(path string) string { return strings.ReplaceAll(path, " ", "-") }

// manualPage formats a command's help as a man(7) page.
func (r *release) manualPage(c command) []byte {
	page := fmt.Appendf(nil, ".TH %s 1 %s \"dcann %s\" DCANN\n.ad l\n.nh\n.SH NAME\n%s \\- %s\n.SH SYNOPSIS\n%s.SH DESCRIPTION\n",
		strings.ToUpper(pageName(c.path)), r.time.Format("2006-01-02"), r.version, roff(pageName(c.path)), roff(c.short),
		lines(c.sections["Usage"]))
	for paragraph := range strings.SplitSeq(c.sections["Description"], "\n\n") {
		if strings.Contains(paragraph, "  ") { // a list or a table
			page = fmt.Appendf(page, ".PP\n.nf\n%s\n.fi\n", roff(paragraph))
		} else {
			page = fmt.Appendf(page, ".PP\n%s\n", roff(paragraph))
		}
	}

	if len(c.below) > 0 {
		page = append(page, ".SH COMMANDS\n"...)
	}
	for _, below := range c.below {
		page = fmt.Appendf(page, ".TP\n.BR %s (1)\n%s\n", roff(pageName(below[0])), roff(below[1]))
	}

	page = append(page, ".SH OPTIONS\n"...)
	for line := range strings.SplitSeq(strings.TrimRight(c.sections["Flags"]+"\n"+c.sections["Global Flags"], "\n"), "\n") {
		if m := flagRow.FindStringSubmatch(line); m != nil {
			page = fmt.Appendf(page, ".TP\n\\fB%s\\fP\n%s\n", roff(m[1]), roff(m[2]))
		} else {
			page = fmt.Appendf(page, "%s\n", roff(strings.TrimSpace(line)))
		}
	}

	if examples := c.sections["Examples"]; examples != "" {
		page = fmt.Appendf(page, ".SH EXAMPLES\n%s", lines(examples))
	}
	page = append(page, ".SH SEE ALSO\nThe manual is in /usr/share/doc/dcann/docs.\n"...)
	if c.path != "dcann" {
		page = append(page, ".BR dcann (1)\nlists all commands, and the options that all of them accept.\n"...)
	}
	return page
}

// The function lines formats a help section as unfilled roff text, which keeps its line breaks. The indentation is removed.
func lines(section string) string {
	return ".nf\n" + roff(strings.ReplaceAll("\n"+section, "\n  ", "\n")[1:]) + "\n.fi\n"
}

// roff escapes text for a man page, so that commands copied from the rendered page still work.
func roff(plain string) string {
	var b strings.Builder
	last := '\n'
	for _, c := range plain {
		escaped, special := map[rune]string{'\\': `\e`, '-': `\-`, '\'': `\(aq`, '`': `\(ga`, '~': `\(ti`, '^': `\(ha`}[c]
		switch {
		case special:
			b.WriteString(escaped)
		case c == '.' && last == '\n':
			b.WriteString(`\&.`)
		case c > '~':
			fmt.Fprintf(&b, `\[u%04X]`, c)
		default:
			b.WriteRune(c)
		}
		last = c
	}
	return b.String()
}
