#!/usr/bin/env bash
# Installs oidc-provider, at which people sign in during the specs, into a cache folder, once per lock file. Prints the folder.
here=$(dirname "$0")
exec "$here/../../install-npm.sh" "$here" oidc-provider oidc-provider/lib/index.js
