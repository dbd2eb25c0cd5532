# The example of the manual. The Deployments api and web read a password from the Secret db, and web also reads the ConfigMap settings.
# Their containers exit if the password is "wrong", as a program does that cannot log in.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: shop}
stringData: {password: first-password}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop}
data: {greeting: Hello}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop, labels: {app: api}}
spec:
  minReadySeconds: 2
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
  minReadySeconds: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: busybox:1
        command: [sh, -c, 'echo "$greeting"; [ "$password" != wrong ] && sleep 86400']
        envFrom:
        - secretRef: {name: db}
        - configMapRef: {name: settings}
