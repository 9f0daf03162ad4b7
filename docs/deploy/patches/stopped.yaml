# For kubectl patch statefulset: the pods keep their volumes and their container backup, but run no server.
spec:
  template:
    spec:
      containers:
        - {name: dcann, $patch: delete}
