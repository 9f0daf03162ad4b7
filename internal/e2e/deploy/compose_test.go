//go:build e2e

package deploy_test

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestCompose(t *testing.T) {
	needTools(t, "docker-compose")
	dir := prepare(t)
	var file struct {
		Services map[string]struct {
			User        string
			ReadOnly    bool `json:"read_only"`
			Command     []string
			Environment map[string]string
			Healthcheck struct{ Test []string }
			Networks    map[string]struct{ Aliases []string }
			Ports       []struct{ Target int }
			Volumes     []struct{ Type, Source, Target string }
		}
	}
	text := run(t, dir, "docker-compose", "--profile", "*", "config", "--format", "json")
	check(t, json.Unmarshal([]byte(text), &file))
	all := map[string]*container{}
	for name, s := range file.Services {
		health := s.Healthcheck.Test
		if s.User != fmt.Sprintf("%d:%[1]d", imageUser) || !s.ReadOnly || len(health) < 3 || health[0] != "CMD" || health[1] != "dcann" {
			t.Fatalf("%s: expected the image's user, a read-only file system, and a health check that needs only dcann", name)
		}
		c := &container{args: s.Command, env: s.Environment, volumes: map[string]string{}, names: s.Networks["default"].Aliases,
			probes: [][]string{health[2:]}}
		for _, p := range s.Ports {
			c.ports = append(c.ports, fmt.Sprint(p.Target))
		}
		for _, v := range s.Volumes {
			c.volumes[v.Target] = openDir(t)
			if v.Type == "bind" { // a mount needs no access to the directories above its source
				run(t, dir, "cp", "-a", v.Source+"/.", c.volumes[v.Target])
			}
			chown(t, c.volumes[v.Target], imageUser)
		}
		all[name] = c
	}
	runAll(t, dir, all)
}
