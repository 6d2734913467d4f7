# One image serves for all nodes. A node's settings come from a mounted harperdb-config.yaml or from environment variables.
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish Harper.Host -c Release --use-current-runtime --self-contained false -p:PublishReadyToRun=true -p:RunAnalyzers=false -o /app

FROM mcr.microsoft.com/dotnet/aspnet:10.0
# Applications that are deployed from repositories or registries need: --build-arg PACKAGES="git openssh-client npm"
ARG PACKAGES=
RUN apt-get update && apt-get install -y --no-install-recommends curl $PACKAGES && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 1900 harper && useradd --uid 1900 --gid 1900 --home-dir /var/lib/harper --no-create-home harper \
    && install -d -o harper -g harper -m 700 /var/lib/harper && ln -s /app/harper /usr/local/bin/harper
WORKDIR /app
COPY --from=build /app .
COPY deploy/kubernetes/probe.sh .
# The user is a number, so that Kubernetes can tell that it is not root. It writes only to the volume and to /tmp.
USER 1900:1900
ENV ROOTPATH=/var/lib/harper HARPER_DEFAULT_CONFIG='{"logging": {"stdStreams": true}}'
VOLUME /var/lib/harper
EXPOSE 9925 9926 9933 1883 5432
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s CMD ["sh", "/app/probe.sh", "/health"]
ENTRYPOINT ["harper"]
