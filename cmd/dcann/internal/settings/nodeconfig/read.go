package nodeconfig

import (
	"io"
	"os"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/peerrpc"
)

// LoadConfig returns the configuration that "dcann serve --config" would use with this file and environment.
func LoadConfig(session *program.Session, configFile string) (node.Config, error) {
	config, _, err := LoadConfigAndBackupSettings(session, configFile)
	return config, err
}

// LoadConfigAndBackupSettings is like LoadConfig, but also returns the node's backup settings.
func LoadConfigAndBackupSettings(session *program.Session, configFile string) (node.Config, settings.BackupSettings, error) {
	s, err := BuildSettings(func(flags *pflag.FlagSet) error {
		_ = flags.Set("config", configFile) // cannot fail for a string flag
		return settings.SetFlagsFromEnvAndFile(session, flags)
	})
	return s.Config, s.Backups, err
}

// ReadConfigFromFileOnly returns the configuration that a file alone describes, without flags or environment.
func ReadConfigFromFileOnly(path string) (node.Config, error) {
	s, err := BuildSettings(func(flags *pflag.FlagSet) error { return settings.SetFlagsFromFile(flags, path) })
	return s.Config, err
}

// FilesReadByNode returns the files that a node with this configuration file reads. configFile must be an absolute path.
func FilesReadByNode(configFile string) ([]string, error) {
	flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	new(Settings).AddFlags(flags)
	if err := settings.SetFlagsFromFile(flags, configFile); err != nil {
		return nil, err
	}

	files := settings.PathsReadByServer(flags)
	for _, name := range []string{"backup-credentials", "backup-ca"} {
		if file := flags.Lookup(name).Value.String(); file != "" {
			files = append(files, file)
		}
	}
	return files, nil
}

// ParseConfig is like ReadConfigFromFileOnly, but reads the contents from a reader. The file need not exist at path yet.
func ParseConfig(text io.Reader, path string) (node.Config, error) {
	s, err := BuildSettings(func(flags *pflag.FlagSet) error { return settings.SetFlagsFromYAML(flags, text, path) })
	return s.Config, err
}

// BuildSettings creates a node's flags, calls setFlagValues to assign their values, and returns the validated settings.
func BuildSettings(setFlagValues func(*pflag.FlagSet) error) (Settings, error) {
	var s Settings
	flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	s.AddFlags(flags)
	if err := setFlagValues(flags); err != nil {
		return s, err
	}
	config, err := s.NodeConfig()
	s.Config = config
	return s, err
}

// IsSetByFlagOrEnv reports whether the command line or the environment sets a flag. Call it before settings.SetFlagsFromEnvAndFile.
func IsSetByFlagOrEnv(session *program.Session, f *pflag.Flag) bool {
	for _, variable := range program.EnvNamesOf(f) {
		if _, set := session.Env[variable]; set {
			return true
		}
	}
	return f.Changed
}

// NodeListReloadFunc returns a function for node.Config.ListedNodes that rereads the node list from a settings file. It returns
// nil if configFile is not a regular file, because a pipe can be read only once.
func NodeListReloadFunc(configFile string) func() ([]peerrpc.Peer, error) {
	if info, err := os.Stat(configFile); err != nil || !info.Mode().IsRegular() {
		return nil
	}

	return func() ([]peerrpc.Peer, error) {
		var s Settings
		flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		s.AddFlags(flags)
		if err := settings.SetFlagsFromFile(flags, configFile); err != nil {
			return nil, err
		}
		return ParsePeers(s.nodes)
	}
}
