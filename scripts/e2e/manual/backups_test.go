//go:build e2e

package manual

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
)

var (
	lifecycleRule = regexp.MustCompile("(?s)`lifecycle.json`:\n\n```json\n(.*?)```")
	bucketPolicy  = regexp.MustCompile("(?s)```json\n(\\{\\s+\"Version\".*?)```")
	nodeSettings  = regexp.MustCompile("(?s)```yaml\n(.*?)```")
)

// editNodes is a regexp replacement that turns each YAML block of the page (see nodeSettings) into a shell block. The shell
// commands append the YAML to every node's config file.
const editNodes = "```sh\n" + `for n in n1 n2 n3; do
sed -i /^backup-dir:/d $$n/etc/dcann/node.yaml
cat >> $$n/etc/dcann/node.yaml <<END
${1}END
done
` + "```"

// Commands that the subtests run after the page's own commands.
const (
	backUpNode  = "dcann backup --config n1/etc/dcann/node.yaml"
	backUpGate  = "dcann gate backup --config n1/etc/dcann/gate.yaml --recipient $(age-keygen -y D/backup-key.txt)"
	fetchCopies = "bash copies/etc/dcann-fetch.sh"
	newPassport = `key=$(mktemp -u key-XXXXXX); dcann key new --out $key; passport=$(dcann --retry 2m passport create --rotation $key)
`
)

// TestBackupInstructionsWorkAsDocumented runs the commands of backups.md against three nodes and MinIO, and then checks the page's claims about the
// bucket and the fetched copies.
func TestBackupInstructionsWorkAsDocumented(t *testing.T) {
	testkit.SkipIfShort(t)
	h := typeBackupsPage(t, bash)

	t.Run("lock and lifecycle rule", h.checkBucketRules)
	t.Run("policy", h.checkBucketPolicy)
	t.Run("copies of the journal", h.checkJournalCopies)
	t.Run("a running transfer", h.checkRunningTransfer)
	t.Run("an emptied source", h.checkEmptiedSource)
}

func TestBackupInstructionsWorkInZsh(t *testing.T) {
	testkit.SkipIfShort(t)
	typeBackupsPage(t, zsh)
}

func typeBackupsPage(t *testing.T, run shell) *hosts {
	t.Helper()
	page := e2e.ReadFile(t, e2e.BackupsPage)
	h := startHosts(t)
	endpoint := h.startS3(t, page)
	h.write(t, "lifecycle.json", blockOf(t, lifecycleRule, page))
	h.run(t, "mkdir -p copies/{etc/cron.d,run,var/tmp}")

	page = strings.NewReplacer(
		"https://s3.eu-west-3.amazonaws.com", endpoint,
		"[age1…]", "[$(age-keygen -y D/backup-key.txt)]",
		"backup-dir: /var", "backup-dir: $PWD/$n/var",
		"\n/var/backups", "\n…/var/backups",
		"country fr", "country xz",
		"/srv/dcann-copies", h.path("copies/srv"),
		"/etc/dcann-fetch", h.path("copies/etc/dcann-fetch"),
		"/etc/cron.d", h.path("copies/etc/cron.d"),
		"/run/dcann-fetch", h.path("copies/run/dcann-fetch"),
	).Replace(nodeSettings.ReplaceAllString(page, editNodes))

	typePage(t, run, "```sh\n"+h.laptop()+"```\n\n"+page)
	return h
}

func blockOf(t *testing.T, block *regexp.Regexp, page string) string {
	t.Helper()
	found := block.FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("the page has no block that matches %s", block)
	}
	return found[1]
}

// startS3 starts MinIO, and writes the file "backup-credentials". Those credentials have the access policy that the page shows.
// The "aws" command then acts as the administrator, and "aws-as-node" uses the backup credentials.
func (h *hosts) startS3(t *testing.T, page string) (endpoint string) {
	t.Helper()
	endpoint = storagetest.StartMinIO(t)
	t.Setenv("AWS_ENDPOINT_URL_S3", endpoint) // keeps requests away from Amazon, whatever the page says

	saveCredentials := func(command, file string) {
		h.write(t, file, os.ExpandEnv("[default]\naws_access_key_id = $AWS_ACCESS_KEY_ID\n"+
			"aws_secret_access_key = $AWS_SECRET_ACCESS_KEY\naws_session_token = $AWS_SESSION_TOKEN\n"))
		h.write(t, "bin/"+command, "#!/bin/sh\nexec env -i HOME="+h.dir+" AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=eu-west-3"+
			" AWS_SHARED_CREDENTIALS_FILE="+h.path(file)+" "+testkit.ToolPath(t, "/usr/bin/aws")+" --endpoint-url "+endpoint+` "$@"`)
	}
	saveCredentials("aws", "admin-credentials")

	var policy struct{ Statement json.RawMessage }
	storagetest.Must(t, json.Unmarshal([]byte(blockOf(t, bucketPolicy, page)), &policy))
	storagetest.UseRestrictedS3Credentials(t, endpoint, strings.Trim(string(policy.Statement), "[]"))
	saveCredentials("aws-as-node", "D/backup-credentials")

	t.Setenv("AWS_ACCESS_KEY_ID", "") // the nodes must use their credentials files
	return endpoint
}

func (h *hosts) expect(t *testing.T, commands string, wanted ...string) {
	t.Helper()
	printed := h.run(t, commands)
	for _, want := range wanted {
		if !strings.Contains(printed, want) {
			t.Errorf("%s\ndoes not print %q:\n%s", commands, want, printed)
		}
	}
}

func (h *hosts) checkBucketRules(t *testing.T) {
	h.expect(t, "aws s3api get-bucket-lifecycle-configuration --bucket fr-backups",
		`"NoncurrentDays": 14`, `"ExpiredObjectDeleteMarker": true`)
	h.expect(t, "file=$("+backUpNode+"); aws s3api get-object-retention --bucket fr-backups --key ${file#s3://fr-backups/}", "COMPLIANCE")
}

func (h *hosts) checkBucketPolicy(t *testing.T) {
	h.expect(t, backUpNode+" --keep 1", "removed the older backup s3://")
	h.expect(t, newPassport+backUpNode+" --changes", "s3://fr-backups/registry/changes-")

	// Object Lock does not protect a delete marker, so only the access policy stops a node from removing one.
	h.expect(t, `marker=($(aws s3api list-object-versions --bucket fr-backups --query 'DeleteMarkers[0].[Key,VersionId]' --output text))
! aws-as-node s3api delete-object --bucket fr-backups --key ${marker[0]} --version-id ${marker[1]}`, "AccessDenied")
	h.expect(t, "! "+backUpNode+" --dir s3://fr-backups/gate", "access is denied")

	h.expect(t, `aws-as-node s3 rm --recursive s3://fr-backups/registry
dcann restore --config n3/etc/dcann/node.yaml --identity D/backup-key.txt --rehearse hidden`,
		"later deleted or overwritten", "passports: 1;", "the test restore passed")
}

// checkJournalCopies blocks a customer after the first fetch. A restore from the copies must replay that block.
func (h *hosts) checkJournalCopies(t *testing.T) {
	const rehearse = `dcann gate restore --identity D/backup-key.txt --rehearse "$(mktemp -u gate-XXXXXX)" copies/srv`

	h.run(t, "export DCANN_PROOF_WAIT=2m # the gate needs the passport's proof\n"+newPassport+`echo $passport > customer
dcann gate place add --config n1/etc/dcann/gate.yaml $passport notes accounts/1
`+backUpGate+"\n"+fetchCopies)
	h.expect(t, rehearse, "other acts: 0")

	h.run(t, "dcann gate block --config n1/etc/dcann/gate.yaml $(cat customer)\n"+backUpGate+" --journal\n"+fetchCopies)
	h.expect(t, rehearse, "other acts: 1")
}

// checkRunningTransfer checks that a long transfer of n1's full backups does not hold up the fetching of its change files. It
// simulates the transfer by holding the transfer's lock while the fetch script runs.
func (h *hosts) checkRunningTransfer(t *testing.T) {
	h.run(t, `set -x
full=$(`+backUpNode+` --dir n1/var/backups/dcann)
`+newPassport+`changes=$(`+backUpNode+` --dir n1/var/backups/dcann --changes)

flock copies/run/*n1*-dcann.full `+fetchCopies+`
cmp $changes copies/srv/${changes##*/}
test ! -e copies/srv/${full##*/}

`+fetchCopies+`
cmp $full copies/srv/${full##*/}`)
}

// checkEmptiedSource runs the fetch script after the gate's backup directory was emptied, as when the gate moves to another
// server.
func (h *hosts) checkEmptiedSource(t *testing.T) {
	h.run(t, "find n1/var/backups/dcann-gate -type f -delete")
	h.expect(t, fetchCopies+" 2>&1", "dcann-gate/*.backup*", "No such file")
}
