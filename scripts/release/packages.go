package main

import (
	"bytes"
	_ "embed"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

var (
	//go:embed before-install.sh
	beforeInstall string
	//go:embed after-install.sh
	afterInstall string
	//go:embed before-removal.sh
	beforeRemoval string
	//go:embed after-removal.sh
	afterRemoval string
)

const about = summary + `
A data passport is an identifier that a person owns. It says in which vaults
her data lives, and which keys sign her permissions. This package has the
program dcann, a systemd unit for each of its servers, and timers for their
backups. It starts none.`

func (r *release) writePackages(t target, all []file) error {
	all = slices.Clip(all)
	for _, u := range r.units {
		all = append(all, text("lib/systemd/system/"+u.name+".service", []byte(u.content)))
		if backup, ok := backupOf(u); ok {
			all = append(all, backup.files()...)
		}
	}

	for format, packager := range map[string]nfpm.Packager{"deb": deb.Default, "rpm": rpm.DefaultRPM} {
		info := &nfpm.Info{
			Name: "dcann", Arch: t.arch, Version: packageVersion(r.version), VersionSchema: "none", MTime: r.time,
			Section: "net", Priority: "optional", Maintainer: maintainer, Homepage: homepage, License: licence,
			Description: about, DisableGlobbing: true,
		}
		info.Recommends = []string{"ca-certificates"}
		info.RPM.BuildHost = "localhost"
		info.RPM.Summary = summary

		contents := all
		if format == "deb" {
			info.Depends = []string{"passwd", "procps"} // "systemctl reload" runs /bin/kill
			contents = r.forDebian(all)
		} else {
			info.RPM.Requires.Post = []string{"/usr/sbin/useradd"}
		}
		if err := r.stage(info, format, contents); err != nil {
			return err
		}

		var b bytes.Buffer
		if err := packager.Package(nfpm.WithDefaults(info), &b); err != nil {
			return err
		}
		if err := r.write(r.name(t)+"."+format, b.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// packageVersion spells a version so that dpkg and rpm sort it as Go does: v1.2.3-rc.1 comes before v1.2.3.
func packageVersion(version string) string {
	return strings.ReplaceAll(strings.Replace(strings.TrimPrefix(version, "v"), "-", "~", 1), "-", ".")
}

// The method stage writes the files and scripts to disk, where nfpm reads them. It also lists them in the nfpm.Info.
func (r *release) stage(info *nfpm.Info, format string, all []file) error {
	dir, err := os.MkdirTemp(r.work, format)
	if err != nil {
		return err
	}
	save := func(content []byte) (name string) {
		var f *os.File
		if err == nil {
			f, err = os.CreateTemp(dir, "")
		}
		if err != nil {
			return ""
		}
		defer f.Close()
		_, err = f.Write(content)
		return f.Name()
	}

	own := []string{"/etc/dcann"} // rpm removes only the directories that the package lists
	for _, f := range below("/usr/", all) {
		info.Contents = append(info.Contents, &files.Content{Source: save(f.content), Destination: f.path,
			FileInfo: &files.ContentFileInfo{Mode: fs.FileMode(f.mode)}})
		for parent := path.Dir(f.path); strings.Contains(parent+"/", "/dcann/"); parent = path.Dir(parent) {
			if !slices.Contains(own, parent) {
				own = append(own, parent)
			}
		}
	}
	for _, name := range own {
		info.Contents = append(info.Contents, &files.Content{Destination: name, Type: files.TypeDir})
	}

	fill := r.scriptValues()
	info.Scripts.PreInstall = save([]byte(fill.Replace(beforeInstall)))
	info.Scripts.PostInstall = save([]byte(fill.Replace(afterInstall)))
	info.Scripts.PreRemove = save([]byte(fill.Replace(beforeRemoval)))
	info.Scripts.PostRemove = save([]byte(afterRemoval))
	return err
}

// scriptValues returns a replacer for the placeholders in the package scripts: the units, their users and their directories.
func (r *release) scriptValues() *strings.Replacer {
	var users, dirs, backupUnits []string
	for _, u := range r.units {
		users = append(users, u.name)
		for _, dir := range u.dirs {
			mode := "0700"
			if strings.HasSuffix(dir, "-public") {
				mode = "0755"
			}
			dirs = append(dirs, u.name+":"+mode+":"+dir)
		}

		if backup, ok := backupOf(u); ok {
			dirs = append(dirs, u.name+":0700:"+backup.dir())
			backupUnits = append(backupUnits, backup.unitNames()...)
		}
	}

	slices.Sort(users)
	return strings.NewReplacer("@UNITS@", strings.Join(users, ".service ")+".service", "@USERS@", strings.Join(users, " "),
		"@DIRECTORIES@", strings.Join(dirs, " "), "@BACKUP_UNITS@", strings.Join(backupUnits, " "))
}
