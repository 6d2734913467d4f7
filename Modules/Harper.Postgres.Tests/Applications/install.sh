#!/bin/bash
# install.sh NAME installs an application from its package into a cache folder, once, and prints that folder.
set -euo pipefail
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 NO_UPDATE_NOTIFIER=1 DEBIAN_FRONTEND=noninteractive
name=$1
here=$(cd "$(dirname "$0")" && pwd)
folder=${XDG_CACHE_HOME:-$HOME/.cache}/harper-for-dotnet/postgres-applications/$name
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9

from_npm() { npm install --ignore-scripts --no-audit --no-fund --prefix "$folder" "$@"; }

from_conda() { micromamba create -y -q --no-pyc -p "$folder" -c conda-forge "$@"; }

from_nuget() {
  mkdir "$folder"
  cp "$here/$name.csx" "$folder/Program.cs"
  cat >"$folder/driver.csproj" <<END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <NuGetAudit>false</NuGetAudit>
    <TieredPGO>false</TieredPGO>
  </PropertyGroup>
  <ItemGroup>$(for package; do echo "<PackageReference Include='${package%=*}' Version='${package#*=}' />"; done)</ItemGroup>
</Project>
END
  dotnet build "$folder" --disable-build-servers -c Release -o "$folder/bin"
}

# Installing the package itself would set up a web server and a database, so it is only unpacked.
from_debian() {
  mkdir "$folder"
  cd "$folder"
  apt-get download "$@"
  for package in *.deb; do dpkg -x "$package" .; done
  if [ "$name" = redmine ]; then
    libraries="ruby-pg $(dpkg -f redmine_*.deb Depends | grep -oE 'ruby-[a-z0-9-]+')"
  else
    libraries="php-cli php-intl php-mbstring php-pear php-pgsql php-xml"
  fi
  dpkg -s $libraries &>/dev/null || apt-get install -y -qq --no-install-recommends $libraries
}

case $name in
  hangfire) command=(from_nuget Hangfire.PostgreSql=1.21.1 Hangfire.Core=1.8.25 Npgsql=11.0.0 Newtonsoft.Json=13.0.3);;
  marten) command=(from_nuget Marten=9.62.0);;
  ef-shop) command=(from_nuget Npgsql.EntityFrameworkCore.PostgreSQL=11.0.0);;
  django-shop) command=(from_conda django=5.2 psycopg python=3.12);;
  quartz) command=(from_nuget Quartz=4.7.3 Npgsql=11.0.0);;
  graphile-worker) command=(from_npm graphile-worker@0.16.6);;
  better-auth) command=(from_npm better-auth@1.7.29 pg@8);;
  pg-logical-replication) command=(from_npm pg-logical-replication@2.5 pg@8);;
  mlflow) command=(from_conda mlflow-skinny=3.10.1 sqlalchemy alembic psycopg2 pandas flask python=3.12);;
  wagtail) command=(from_conda wagtail=7.3.1 psycopg python=3.12);;
  gitea) command=(from_conda --no-deps gitea=1.25.5);;
  mediawiki) command=(from_debian 'mediawiki=1:1.39.*' 'mediawiki-classes=1:1.39.*');;
  redmine) command=(from_debian 'redmine=5.0.*');;
  roundcube) command=(from_debian 'roundcube-core=1.6.*');;
  *) echo "unknown application $name" >&2; exit 2;;
esac

wanted=${command[*]}$([ ! -e "$here/$name.csx" ] || cksum <"$here/$name.csx")
if [ "$wanted" != "$(cat "$folder/installed" 2>/dev/null)" ]; then
  rm -rf "$folder"
  "${command[@]}" >&2
  echo "$wanted" >"$folder/installed"
fi
echo "$folder"
