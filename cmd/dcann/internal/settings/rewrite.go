package settings

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
)

// ReplaceSetting returns the content of a settings file, with the named setting replaced by newLines. It keeps all other lines,
// any comment lines inside the setting, and the file's line endings. UTF-16 is converted to UTF-8.
func ReplaceSetting(content []byte, pathInErrors, settingName string, newLines []string) ([]byte, error) {
	text, err := input.NewTextReader(bytes.NewReader(content)).ReadAll(pathInErrors, maxConfigFile)
	if err != nil {
		return nil, errtag.Usage(err)
	}
	old := strings.Split(string(text), "\n")

	key, end, err := findSetting(text, settingName)
	if err != nil {
		return nil, errtag.Usagef("%s: %w", pathInErrors, err)
	}

	result := slices.Clone(old[:key.Line-1])
	for _, line := range newLines {
		result = append(result, strings.Repeat(" ", key.Column-1)+line)
	}
	for _, line := range old[key.Line:end] {
		trimmed := strings.TrimSpace(line)
		if trimmed == "" || strings.HasPrefix(trimmed, "#") {
			result = append(result, line)
		}
	}
	result = append(result, old[end:]...)

	if bytes.Contains(content, []byte("\r\n")) {
		return []byte(strings.Join(result, "\r\n")), nil
	}
	return []byte(strings.Join(result, "\n")), nil
}

// findSetting returns a setting's key, and the number of the line on which the setting ends. A setting extends to the next
// setting, or to the end of the text.
func findSetting(text []byte, name string) (key *yaml.Node, end int, err error) {
	document, err := parseYAML(text)
	if err != nil {
		return nil, 0, err
	}
	if len(document.Content) == 0 || document.Content[0].Style&yaml.FlowStyle != 0 {
		return nil, 0, fmt.Errorf("expected one setting to a line, without braces around them: change the setting '%s' by hand", name)
	}

	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		if key != nil {
			return key, pair[0].Line - 1, nil
		}
		if pair[0].Value == name {
			key = pair[0]
		}
	}

	if key == nil {
		return nil, 0, fmt.Errorf("the file has no setting '%s'", name)
	}
	return key, bytes.Count(text, []byte("\n")) + 1, nil
}
