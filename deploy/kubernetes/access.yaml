# A pod reads how many pods are wanted, and which claims exist. It can change nothing.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: harper
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: harper
rules:
  - {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [harper], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: harper
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: harper}
subjects:
  - {kind: ServiceAccount, name: harper}
