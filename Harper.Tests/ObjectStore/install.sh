#!/usr/bin/env bash
# Installs s3rver, a server that speaks the protocol of S3, for the specs of loads and exports, into a cache folder, once per lock file. Prints the folder.
here=$(dirname "$0")
exec "$here/../install-npm.sh" "$here" object-store s3rver/bin/s3rver.js
