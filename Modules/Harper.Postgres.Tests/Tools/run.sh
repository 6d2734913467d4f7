#!/bin/bash
# Takes the first steps with the tool that the argument names, in an empty folder. PGHOST and its kin name the server, and TOOLS is what install.sh printed.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
export NODE_PATH=$TOOLS/js/node_modules
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

case $1 in
  psycopg | asyncpg | pandas | sqlalchemy | alembic) "$TOOLS/bin/python" "$here/steps.py" "$1" 2>&1 | sed '/^INFO\|^Generating\|^Creating\|^Please/d' ;;
  django) PATH=$TOOLS/bin:$PATH bash "$here/django.sh" steps ;;
  pg | knex | sequelize | typeorm | drizzle) node "$here/steps.cjs" "$1" ;;
  ef) dotnet "$TOOLS/identity/bin/Debug/net11.0/identity.dll" steps ;;
  later_alembic | later_django) "$TOOLS/bin/python" "$here/later.py" "${1#later_}" ;;
  later_knex | later_sequelize | later_typeorm | later_drizzle | later_prisma) node "$here/later.cjs" "${1#later_}" ;;
  later_activerecord) ruby "$here/later.rb" ;;
  later_ef) dotnet "$TOOLS/identity/bin/Debug/net11.0/identity.dll" schemas ;;
  activerecord) ruby "$here/steps.rb" ;;
  dbi) Rscript "$here/steps.R" ;;
  pgbench) pgbench -i -q 2>&1 | sed '/tuples\|^done in\|NOTICE/d' && pgbench -c 2 -t 10 2>&1 | grep -E 'processed|failed|error' && echo done ;;
esac
