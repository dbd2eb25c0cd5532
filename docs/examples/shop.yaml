# The shop of docs/concepts.md and docs/rotation.md: two Deployments that read a database password from one Secret.
# Their containers exit if the password is "wrong", as a program does that cannot log in.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: shop}
stringData: {password: first}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop, labels: {app: api, kick.dev/canary: "true"}}
spec:
  minReadySeconds: 5
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: api
        image: busybox:1
        command: [sh, -c, '[ "$password" != wrong ] && sleep 86400']
        envFrom:
        - secretRef: {name: db}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, labels: {app: web}}
spec:
  minReadySeconds: 5
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: busybox:1
        command: [sh, -c, '[ "$password" != wrong ] && sleep 86400']
        envFrom:
        - secretRef: {name: db}
