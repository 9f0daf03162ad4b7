apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: dcann-wallet
resources: [manifests.yaml]
images:
  - {name: dcann, newName: images.example/dcann, newTag: VERSION}
configMapGenerator: # a change restarts the pods, one after the other
  - name: settings
    files: [wallet.yaml, trust.txt] # or the file of zone-root
