#!/usr/bin/env bash
# Applies deploy/kubernetes to an API server of its own, and plays the kubelet: each pod is a process on a loopback address, with the scripts, the settings and
# the token that the API server gives. PodSpecs runs it in an empty folder.
#
#   pods.sh HARPER_DLL NETWORK
set -euo pipefail
files=$(realpath "$(dirname "$0")/../../deploy/kubernetes") net=$2 api=$2.1 pids=()
trap 'code=$?; exec 2>/dev/null; kill -9 $(jobs -p) || true; [ $code = 0 ] || tail -n 15 ./*.log | cut -c 1-400' EXIT
mkdir bin account scripts
printf '#!/bin/sh\nexec dotnet "%s" "$@"\n' "$1" > bin/harper
chmod +x bin/harper
export PATH=$PWD/bin:$PATH HOME=$PWD KUBECONFIG=$PWD/kubeconfig no_proxy='*' NO_PROXY='*'
unset CLI_TARGET KUBERNETES_SERVICE_HOST KUBERNETES_SERVICE_PORT

await() {
  local end=$((SECONDS + 180))
  until "$@" > last.log 2>&1; do
    [ $SECONDS -lt $end ] || { echo "waited in vain for: $*"; return 1; }
    sleep 1
  done
}

echo 'secret,admin,1,system:masters' > tokens
etcd --data-dir etcd --listen-client-urls "http://$api:2379" --advertise-client-urls "http://$api:2379" --listen-peer-urls "http://$api:2380" > etcd.out 2>&1 &
kube-apiserver --etcd-servers "http://$api:2379" --bind-address "$api" --advertise-address "$api" --endpoint-reconciler-type none --cert-dir certs \
  --token-auth-file tokens --authorization-mode RBAC --service-cluster-ip-range 10.0.0.0/24 --service-account-issuer "https://$api" \
  --service-account-key-file keys/privateKey.pem --service-account-signing-key-file keys/privateKey.pem > api.log 2>&1 &
cat > kubeconfig <<END
clusters: [{name: own, cluster: {server: "https://$api:6443", certificate-authority: certs/apiserver.crt}}]
users: [{name: admin, user: {token: secret}}]
contexts: [{name: own, context: {cluster: own, user: admin, namespace: shop}}]
current-context: own
END
await curl -fsS --cacert certs/apiserver.crt -H 'Authorization: Bearer secret' "https://$api:6443/readyz"
kubectl create namespace shop
kubectl label namespace shop pod-security.kubernetes.io/{enforce,warn}=restricted
kubectl apply --validate=strict --warnings-as-errors -k "$files"
kube-controller-manager --kubeconfig kubeconfig --controllers statefulset --leader-elect=false --secure-port 0 > controller.log 2>&1 &
await kubectl get pod/harper-2 pvc/data-harper-2

of_pod() { kubectl get pod harper-0 -o "jsonpath={.spec.$1}"; }
map=$(of_pod 'volumes[?(@.name=="start")].configMap.name')
for script in api probe start stop sweep; do kubectl get configmap "$map" -o "jsonpath={.data.$script\.sh}" > scripts/$script.sh; done
settings=$(kubectl get configmap "$(of_pod 'containers[0].envFrom[0].configMapRef.name')" -o 'go-template={{range $k, $v := .data}}{{$k}}={{$v}} {{end}}')
command=$(of_pod 'containers[0].command[*]') hook=$(of_pod 'containers[0].lifecycle.preStop.exec.command[*]')
readiness=$(of_pod 'containers[0].readinessProbe.exec.command[*]')
kubectl create token "$(of_pod serviceAccountName)" > account/token
cp certs/apiserver.crt account/ca.crt
echo shop > account/namespace

inside() {
  exec env $settings POD="harper-$1" NODE_HOSTNAME="$net.1$1" NODE_NAMES="$net.1%d" ROOTPATH="$PWD/data-$1" SERVICE_ACCOUNT="$PWD/account" \
    KUBERNETES_SERVICE_HOST="$api" KUBERNETES_SERVICE_PORT=6443 HDB_ADMIN_USERNAME=admin HDB_ADMIN_PASSWORD=secret LOGGING_STDSTREAMS=true \
    DOTNET_GCTotalPhysicalMemory=40000000 DOTNET_GCHeapHardLimit=30000000 ${2/\/etc\/harper/scripts}
}
start() { for n; do inside "$n" "$command" > "pod-$n.log" 2>&1 & pids[n]=$!; done; }
end() { for n in "${@:2}"; do kill "-$1" "${pids[n]}"; wait "${pids[n]}" 2>/dev/null || [ "$1" = KILL ]; done; }
probe() (inside "$1" "$readiness")
ready() { for n; do await curl -sS --fail-with-body "http://$net.1$n:9925/ready"; await probe "$n"; done; }
call() { curl -sS --fail-with-body -w '\n' -u "${user:-ann}:secret" -H 'Content-Type: application/json' -d "{$2}" "http://$net.1$1:9925"; }
says() { call "$1" "$2" | tee /dev/stderr | grep -F "$3" > /dev/null; }
fill() { call "$1" '"operation":"upsert","table":"'"$2"'","records":['"$(seq -s , -f '{"id":%g}' 30)"']'; }
has_all() { says "$1" '"operation":"sql","sql":"SELECT SUM(id) AS n FROM data.'"$2"'"' '"n":465'; }
scale() { kubectl scale statefulset harper --replicas "$1"; }

echo '== A user of one pod can log in at all'
start 2 1 0
ready 0 1 2
user=admin call 1 '"operation":"add_user","username":"ann","password":"secret","role":"super_user","active":true'
call 2 '"operation":"create_table","table":"plain","primary_key":"id"'
fill 2 plain
await has_all 0 plain

echo '== Two new volumes wait for the only claim with data, although no pod is wanted for it'
end KILL 0 1 2
rm -r data-0 data-1
scale 2
start 0 1
await grep -F "because $net.12 is silent." pod-0.log
[ "$(curl -s -o /dev/null -w '%{http_code}' "http://$net.10:9925/ready")" = 503 ]
scale 3
start 2
for pod in 0 1 2; do ready $pod; has_all $pod plain; done

echo '== A rollout waits while the quorum needs the pod'
call 0 '"operation":"create_table","table":"agreed","primary_key":"id","consistency":"cluster"'
await fill 0 agreed
for pod in 0 1 2; do await has_all $pod agreed; await call $pod '"operation":"ok_to_stop"'; done
end KILL 1
inside 2 "$hook" > hook-2.log 2>&1 & held=$!
await grep -iE 'quorum|voters' hook-2.log
kill -0 $held
start 1
wait $held

echo '== Lowering replicas keeps single copies and the quorum'
call 0 '"operation":"create_table","table":"spread","primary_key":"id"'
call 0 '"operation":"set_residency","table":"spread","residency":{"copies":1}'
for pod in 0 1 2; do await says $pod '"operation":"residency_status","table":"spread"' '"in place","routed":true'; done
fill 2 spread
scale 1
inside 1 "$hook" > hook-1.log 2>&1 & one=$!
inside 2 "$hook" > hook-2.log 2>&1 & two=$!
await says 0 '"operation":"cluster_status"' '"connections":[]'
wait $one
wait $two
end TERM 1 2
for table in plain agreed spread; do await has_all 0 $table; await fill 0 $table; done

echo '== A pod on the claim of a removed one joins again'
scale 2
start 1
ready 1
for table in plain agreed spread; do await has_all 1 $table; await fill 1 $table; done

echo '== A pod that is down when replicas is lowered is named, and leaves with its claim'
call 0 '"operation":"drop_table","table":"spread","replicated":true'
scale 3
start 2
ready 2
await call 0 '"operation":"ok_to_stop"'
end KILL 2
scale 2
await grep -F "$net.12 is beyond replicas" pod-0.log
says 0 '"operation":"cluster_status"' "$net.12"
kubectl patch pvc data-harper-2 -p '{"metadata":{"finalizers":null}}'
kubectl delete pvc data-harper-2
await grep -F "Successfully removed '$net.12'" pod-0.log
await fill 1 agreed
end KILL 0 1
echo 'all held'
