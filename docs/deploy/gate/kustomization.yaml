apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: dcann-gate
resources: [manifests.yaml]
images:
  - {name: dcann, newName: images.example/dcann, newTag: VERSION}
configMapGenerator: # a change restarts the pods, one after the other
  - name: settings
    files: [gate.yaml, trust.txt] # or the file of zone-root
secretGenerator:
  - name: keys
    files: [sign.pem]
  - name: backups
    envs: [backups.env]
