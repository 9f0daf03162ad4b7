# For a restore: the pods of ../gate with their volumes and their container backup, but without the server.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../gate]
patches:
  - target: {kind: StatefulSet, name: gate}
    patch: |
      - {op: test, path: /spec/template/spec/containers/0/name, value: dcann}
      - {op: remove, path: /spec/template/spec/containers/0}
