# Deleting a namespace deletes its volumes, so this file is no part of the kustomization in ../country.
apiVersion: v1
kind: Namespace
metadata:
  name: dcann-country
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
