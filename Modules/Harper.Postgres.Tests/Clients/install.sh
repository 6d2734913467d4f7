#!/bin/bash
# Installs PostgreSQL's clients for Python and Node.js once into a cache folder, and prints that folder.
set -euo pipefail
folder=${XDG_CACHE_HOME:-$HOME/.cache}/harper-for-dotnet/postgres-clients
[ -x "$folder/bin/python" ] || micromamba create -y -q -p "$folder" -c conda-forge psycopg psycopg2 sqlalchemy pandas >&2
[ -d "$folder/js/node_modules/pg" ] || npm install --ignore-scripts --prefix "$folder/js" pg@8 >&2
echo "$folder"
