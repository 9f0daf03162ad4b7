# Deleting a namespace deletes its volumes, so this file is no part of the kustomization in ../gate.
apiVersion: v1
kind: Namespace
metadata:
  name: dcann-gate
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
---
# A share outside the cluster, which user 65532 can write to. Its files outlive this object, and a new cluster finds them again.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: dcann-gate-backups
spec:
  nfs: {server: backups.example, path: /srv/backups/gate} # or any other source that many machines can mount
  accessModes: [ReadWriteMany]
  capacity: {storage: 2Ti}
  persistentVolumeReclaimPolicy: Retain
  claimRef: {namespace: dcann-gate, name: backups}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
  namespace: dcann-gate
spec:
  volumeName: dcann-gate-backups
  storageClassName: ""
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 2Ti}
