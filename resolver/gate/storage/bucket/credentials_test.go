package bucket

import (
	"slices"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

func TestMetadataServiceOnlyOnRequest(t *testing.T) {
	for _, asked := range []bool{false, true} {
		listed := slices.ContainsFunc(credentialSources(Options{InstanceCredentials: asked}), func(p credentials.Provider) bool {
			_, is := p.(*credentials.IAM)
			return is
		})
		if listed != asked {
			t.Errorf("InstanceCredentials is %v, and the metadata service is a source: %v", asked, listed)
		}
	}
}
