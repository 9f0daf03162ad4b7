package s3

import (
	"slices"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// The store must not ask a cloud's instance metadata service for credentials, unless the operator has enabled that.
func TestMetadataServiceOnlyOnRequest(t *testing.T) {
	for _, asked := range []bool{false, true} {
		listed := slices.ContainsFunc(credentialSources(Options{InstanceCredentials: asked}), func(p credentials.Provider) bool {
			_, isIAM := p.(*credentials.IAM)
			return isIAM
		})

		if listed != asked {
			t.Errorf("InstanceCredentials=%t: metadata service among the sources: got %t, want %t", asked, listed, asked)
		}
	}
}
