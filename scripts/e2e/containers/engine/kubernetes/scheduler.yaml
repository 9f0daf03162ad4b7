apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: {kubeconfig: kubeconfig}
leaderElection: {leaderElect: false}
profiles:
  - plugins:
      multiPoint:
        disabled: [{name: InterPodAffinity}] # all nodes of the registry share the one machine
