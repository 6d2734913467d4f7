#!/bin/bash
# Installs the tools whose first steps lie here once into a cache folder, and prints that folder.
# The others come with the system, in the packages postgresql, ruby-activerecord, ruby-pg, r-cran-rpostgresql and chromium.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
folder=${XDG_CACHE_HOME:-$HOME/.cache}/harper-for-dotnet/postgres-tools
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9

[ -x "$folder/bin/python" ] || micromamba create -y -q -p "$folder" -c conda-forge psycopg psycopg2 asyncpg sqlalchemy alembic pandas django >&2
[ -d "$folder/js/node_modules/@prisma/adapter-pg" ] ||
  npm install --ignore-scripts --prefix "$folder/js" pg@8 knex@3 sequelize@6 typeorm@0.3 reflect-metadata drizzle-orm drizzle-kit playwright-core \
    @prisma/{adapter-pg,driver-adapter-utils}@6.19.0 @prisma/schema-engine-wasm@6.19.0-26.2ba551f319ab1df4bc874a89965d8b3641056773 >&2

# Entity Framework writes the migrations itself, as it does for its users.
if ! cmp -s "$here/identity.csx" "$folder/identity/built"; then
  rm -rf "$folder/identity"
  mkdir "$folder/identity"
  cd "$folder/identity"
  cp "$here/identity.csx" Program.cs
  cat >identity.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <RunAnalyzers>false</RunAnalyzers>
    <UseSharedCompilation>false</UseSharedCompilation>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Microsoft.AspNetCore.Identity.EntityFrameworkCore" Version="11.0.1" />
    <PackageReference Include="Microsoft.EntityFrameworkCore.Design" Version="11.0.1" />
    <PackageReference Include="Npgsql.EntityFrameworkCore.PostgreSQL" Version="11.0.0" />
  </ItemGroup>
</Project>
END
  [ -x "$folder/ef/dotnet-ef" ] || dotnet tool install --tool-path "$folder/ef" --version 11.0.1 dotnet-ef >&2
  dotnet build --disable-build-servers >&2
  for context in Shop Library; do "$folder/ef/dotnet-ef" migrations add "First$context" --context $context --no-build >&2; done
  dotnet build --disable-build-servers --no-restore >&2
  cp Program.cs built
fi
echo "$folder"
