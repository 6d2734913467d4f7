#!/bin/sh
# Succeeds if the node in this container answers the path in the argument with 200. The image and Compose use it too.
# The node's socket answers whether or not its port has TLS. A node without that socket is asked on port 9925, in both ways.

# Returns only if the node was not reached. With 22 it has refused, and with 28 it hangs.
ask() {
  curl -fs --noproxy '*' --max-time 4 -o /dev/null "$@"
  case $? in 0) exit 0 ;; 22 | 28) exit 1 ;; esac
}

ask --unix-socket "$ROOTPATH/operations-server" "http://localhost$1"
ask "http://localhost:9925$1"
ask --insecure "https://localhost:9925$1"
exit 1
