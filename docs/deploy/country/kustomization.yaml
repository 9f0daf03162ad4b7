apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: dcann-country
resources: [manifests.yaml]
images:
  - {name: dcann, newName: images.example/dcann, newTag: VERSION}
secretGenerator:
  - name: backups
    envs: [backups.env]
    options: {disableNameSuffixHash: true} # a test restore finds it by this name
