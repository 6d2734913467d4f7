# What the other scripts read from the API server, with the rights of access.yaml.
set_name=${POD%-*}
ordinal=${POD##*-}

# Leaves the answer in $body, and its status in $status: 000 if there is none.
get() {
  case $KUBERNETES_SERVICE_HOST in *:*) host="[$KUBERNETES_SERVICE_HOST]" ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac
  body=$(echo "Authorization: Bearer $(cat "$SERVICE_ACCOUNT/token")" |
    curl -sSg --noproxy '*' --max-time 10 --cacert "$SERVICE_ACCOUNT/ca.crt" -H @- -w '%{http_code}' \
      "https://$host:$KUBERNETES_SERVICE_PORT/$1/namespaces/$(cat "$SERVICE_ACCOUNT/namespace")/$2") || body=000
  body=$(printf %s "$body" | tr -d ' \n')
  status=$(printf %s "$body" | tail -c 3)
  [ "$status" = 200 ]
}

# Leaves the wanted number of pods in $replicas. The API server leaves a zero out.
get_replicas() {
  get apis/apps/v1 "statefulsets/$set_name/scale" || return 1
  replicas=$(printf %s "$body" | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
  replicas=${replicas:-0}
}

# Leaves the numbers of the pods that have a claim in $claims.
get_claims() {
  get api/v1 persistentvolumeclaims || return 1
  claims=$(printf %s "$body" | grep -o "\"name\":\"data-$set_name-[0-9][0-9]*\"" | sed 's/.*-//; s/"//')
}
