package operatorcmd

import (
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/node/provision"
)

// provisionEnv returns the environment that lets package provision read a node's settings as "dcann serve" does.
func provisionEnv(s *program.Session) provision.Dependencies {
	return provision.Dependencies{
		Now:             s.Now,
		Notify:          s.Say,
		Keys:            s.Keyring(),
		ReadConfig:      nodeconfig.ReadConfigFromFileOnly,
		ParseConfig:     nodeconfig.ParseConfig,
		RawSettings:     settings.ReadRawValues,
		ReferencedFiles: nodeconfig.FilesReadByNode,
		ReplaceSetting:  settings.ReplaceSetting,
	}
}
