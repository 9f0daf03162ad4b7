# A country's registry of three nodes. See docs/guides/containers.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
spec:
  replicas: 3
  serviceName: nodes
  podManagementPolicy: Parallel # no node is ready before the others run
  updateStrategy: # a rolling update would stop a voter even while another one is down
    type: OnDelete
    rollingUpdate: null # removes the default from a StatefulSet of earlier files
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dcann-node}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables could be taken for DCANN_* settings
      terminationGracePeriodSeconds: 60 # more than shutdown-delay and shutdown-grace together
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch # or each start would open all files to the group
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity: # two voters on one machine would fail together
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: dcann-node}
      containers:
        - name: dcann
          image: dcann
          args: [serve]
          envFrom: [{secretRef: {name: backups}}] # so that cluster found is guarded in this container too
          env: &env
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DCANN_CONFIG, value: "/etc/dcann/$(POD).yaml"}
            - {name: DCANN_NODE_CERT, value: "/etc/dcann/$(POD).crt"}
            - {name: DCANN_NODE_KEY, value: "/etc/dcann/$(POD).key"}
            - {name: DCANN_MANUAL_FOUNDING, value: "true"} # nodes on empty volumes wait for an operator
            - {name: DCANN_SHUTDOWN_DELAY, value: 5s} # until the Service sends no new requests
            - {name: DCANN_TRUSTED_PROXIES, value: 10.0.0.0/8} # where the pods of your ingress controller are
          ports:
            - {name: http, containerPort: 7400}
            - {name: nodes, containerPort: 7500}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: # no limit of processors: it would stall the server
            requests: {cpu: 1, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/dcann, readOnly: true}
            - {name: data, mountPath: /var/lib/dcann}
        - name: backup # also runs the operator's commands, such as a restore
          image: dcann
          args: [backup, --every=24h, --changes-every=1m, --keep=7]
          envFrom: [{secretRef: {name: backups}}]
          env: *env
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 2Gi}
          securityContext: *restricted
          volumeMounts:
            - {name: settings, mountPath: /etc/dcann, readOnly: true}
            - {name: data, mountPath: /var/lib/dcann}
      volumes:
        - name: settings # dcann cluster secret prints it
          secret: {secretName: keys, defaultMode: 288} # 0440
  volumeClaimTemplates:
    - metadata: {name: data} # choose a class that syncs fast
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: node
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-node}
---
# The nodes find each other by these names, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: dcann-node}
  ports:
    - {name: http, port: 7400, targetPort: http}
    - {name: nodes, port: 7500, targetPort: nodes}
---
apiVersion: v1
kind: Service
metadata:
  name: registry
spec:
  selector: {app.kubernetes.io/name: dcann-node}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: registry
spec:
  # ingressClassName: nginx # required unless your cluster has a default class: see kubectl get ingressclass
  tls:
    - {hosts: [registry.example], secretName: public-certificate}
  rules:
    - host: registry.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: registry, port: {name: http}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: node
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dcann-node}
  policyTypes: [Ingress]
  ingress:
    - from: [{namespaceSelector: {matchLabels: {dcann-access: proxy}}}]
      ports: [{port: http}]
    - from: [{namespaceSelector: {matchLabels: {dcann-access: monitor}}}]
      ports: [{port: http}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: dcann-node}}}]
      ports: [{port: nodes}]
