---
apiVersion: v1
kind: PersistentVolume
metadata:
  name: volume-NUMBER
spec:
  local: {path: /var/lib/volumes/NUMBER}
  accessModes: [ReadWriteOnce]
  capacity: {storage: 200Gi}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [sandbox]}]
