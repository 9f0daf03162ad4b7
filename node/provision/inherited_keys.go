package provision

// This file keeps "dcann cluster init --add" from copying retired keys. A removed node's directory often stays in the cluster
// directory, and later key rotations do not update it.

import (
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
)

// listedVoters returns the members that the 'node' setting lists. If none of the listed nodes has a directory, the setting is
// outdated, and listedVoters returns all members.
func (d *ClusterDir) listedVoters() []member {
	listed := slices.DeleteFunc(slices.Clone(d.members), func(m member) bool { return !d.IsFounder(m.Name) })
	if len(listed) == 0 {
		return d.members
	}
	return listed
}

// inheritedKeys returns which of the settings checkpoint-key and backup-recipients the new nodes copy from the existing members.
func (d *ClusterDir) inheritedKeys(added []Node, options NodeOptions) (settings []string) {
	if slices.ContainsFunc(added, d.signs) {
		settings = append(settings, "checkpoint-key")
	}
	if d.extras.settings["backup-recipients"] != "" {
		settings = append(settings, "backup-recipients")
	}

	for _, setting := range options.Settings {
		given, _, _ := splitSetting(setting)
		settings = slices.DeleteFunc(settings, func(name string) bool { return name == given })
	}
	return settings
}

// checkInheritedKeys returns an error if the voters have different keys in any of the given settings. If a member that is not
// listed as a voter has a different key, the function only warns, in case the list of voters is outdated.
func checkInheritedKeys(env Dependencies, voters, members []member, settings []string) error {
	for _, setting := range settings {
		i := slices.IndexFunc(voters, func(m member) bool { return m.publicKeys(env, setting) != "" })
		if i < 0 {
			continue
		}
		source := voters[i]

		for _, m := range members {
			if keys := m.publicKeys(env, setting); keys == "" || keys == source.publicKeys(env, setting) {
				continue
			}
			if slices.ContainsFunc(voters, func(voter member) bool { return voter.Name == m.Name }) {
				return errtag.Usagef("%s and %s differ in %s, so one may have a retired key: "+
					"correct the outdated copy, or delete its directory if that node was removed", source.file, m.file, setting)
			}
			env.Notify("WARNING: %s is copied from %s. It differs in %s, which is ignored because the setting node does not list %s",
				setting, source.file, m.file, m.Name)
		}
	}
	return nil
}

// publicKeys returns the member's keys for a setting, either checkpoint-key or backup-recipients, in a comparable form. It
// returns "" if the keys are unknown.
func (m member) publicKeys(env Dependencies, setting string) string {
	if setting == "checkpoint-key" {
		key, err := keyring.ReadWithoutDecrypting(m.config.CheckpointKey)
		if err != nil {
			return ""
		}
		return string(key.Public.Multikey())
	}

	values, _ := env.RawSettings(m.file) // cannot fail: the file was just read
	recipients := strings.Fields(strings.ReplaceAll(values[setting], ",", " "))
	slices.Sort(recipients)
	return strings.Join(recipients, " ")
}
