# Deleting a namespace deletes its volumes, so this file is no part of the kustomization in ../resolver.
apiVersion: v1
kind: Namespace
metadata:
  name: dcann-resolver
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
