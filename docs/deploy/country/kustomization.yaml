apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: dcann-country
resources: [manifests.yaml]
images:
  - {name: dcann, newName: images.example/dcann, newTag: VERSION}
secretGenerator:
  - name: keys
    options: {disableNameSuffixHash: true} # a new node or certificate restarts no pod
    files:
      - recipients.txt
      - D/node-0/policy.jwt
      - D/node-0/ca.pem
      - D/node-0/checkpoint-key.pem
      # Those of these that dcann cluster init has written:
      # - D/node-0/zone-root.json
      # - D/node-0/witnesses.txt
      # - D/node-0/other-ca.pem
      # Three lines for each node. Keep them at the end, where the manual's commands add more.
      - node-0.yaml=D/node-0/node.yaml
      - node-0.crt=D/node-0/cert.pem
      - node-0.key=D/node-0/key.pem
      - node-1.yaml=D/node-1/node.yaml
      - node-1.crt=D/node-1/cert.pem
      - node-1.key=D/node-1/key.pem
      - node-2.yaml=D/node-2/node.yaml
      - node-2.crt=D/node-2/cert.pem
      - node-2.key=D/node-2/key.pem
