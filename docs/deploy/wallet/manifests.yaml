# The host of the wallet for browsers. See docs/guides/containers.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: wallet
spec:
  replicas: 2
  serviceName: wallets
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-wallet}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dcann-wallet}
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
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: dcann-wallet}
      containers:
        - name: dcann
          image: dcann
          args: [wallet, serve]
          env:
            - {name: DCANN_CONFIG, value: /etc/dcann/wallet.yaml}
            - {name: DCANN_TRUSTED_PROXIES, value: 10.0.0.0/8} # where the pods of your ingress controller are
          ports:
            - {name: http, containerPort: 7440}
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
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/dcann, readOnly: true}
            - {name: data, mountPath: /var/lib/dcann}
      volumes:
        - name: settings
          projected:
            defaultMode: 288 # 0440
            sources:
              - configMap: {name: settings}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: wallet
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-wallet}
---
# Each pod, for Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: wallets
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: dcann-wallet}
  ports:
    - {name: http, port: 7440, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: wallet
spec:
  selector: {app.kubernetes.io/name: dcann-wallet}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: wallet
spec:
  # ingressClassName: nginx # required unless your cluster has a default class: see kubectl get ingressclass
  tls:
    - {hosts: [wallet.example], secretName: public-certificate}
  rules:
    - host: wallet.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: wallet, port: {name: http}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wallet
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dcann-wallet}
  policyTypes: [Ingress]
  ingress:
    - from: [{namespaceSelector: {matchLabels: {dcann-access: proxy}}}]
      ports: [{port: http}]
    - from: [{namespaceSelector: {matchLabels: {dcann-access: monitor}}}]
      ports: [{port: http}]
