# Deleting a namespace deletes its volumes, so this file is no part of the kustomization in ../gate.
apiVersion: v1
kind: Namespace
metadata:
  name: dcann-gate
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
