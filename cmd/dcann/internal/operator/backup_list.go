package operator

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

func newBackupListCommand(a *cli.Session) *cobra.Command {
	var newest bool
	c := &cobra.Command{
		Use:   "list [--newest] DIR",
		Short: "list the backups in a directory",
		Long: `Lists the backups that --dir has written, each node's last change file, and the copies of a
gate's journal, the oldest first. It reads only their names: dcann backup show verifies a file.

--newest prints only the path of the newest backup that is not stale, damaged, empty or dated in the
future. It warns if there are also backups of another history, as from before a lost disk.`,
		Example: `  dcann backup list /var/backups/dcann
  dcann backup list --newest /var/backups/dcann`,
		Args: cli.Exactly("DIR"),
	}

	c.Flags().BoolVar(&newest, "newest", false, "print only the path of the newest good backup")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if newest {
			return showNewestBackup(a, args[0])
		}
		return listBackups(a, args[0])
	}
	return c
}

func showNewestBackup(a *cli.Session, dir string) error {
	path, err := backups.Newest(a, dir)
	if err != nil {
		return err
	}
	return a.Show(map[string]string{"file": path}, func(w io.Writer) { _ = cli.PrintLine(w, "%s", path) })
}

func listBackups(a *cli.Session, dir string) error {
	files, err := backups.List(dir)
	if err != nil {
		return cli.Usage(err)
	}

	rows := [][]string{{"KIND", "TIME", "FILE"}}
	for _, f := range files {
		rows = append(rows, []string{f.Kind, f.Time.Format(time.RFC3339), f.Path})
	}
	return a.Show(map[string]any{"files": files}, func(w io.Writer) { cli.PrintTable(w, rows) })
}
