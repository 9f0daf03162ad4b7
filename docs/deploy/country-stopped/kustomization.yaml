# For a restore: the pods of ../country with their volumes and their container backup, but without the server.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../country]
patches:
  - target: {kind: StatefulSet, name: node}
    patch: |
      - {op: test, path: /spec/template/spec/containers/0/name, value: dcann}
      - {op: remove, path: /spec/template/spec/containers/0}
