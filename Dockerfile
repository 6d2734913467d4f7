# One image serves for all nodes. A node's settings come from a mounted harperdb-config.yaml or from environment variables.
# deploy/package.sh builds the same image without a container engine. It reads the last stage of this file, and refuses a line that it does not know.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN deploy/package.sh -o /built native folder && mv /built/harper-* /app

FROM debian:bookworm-slim
# Applications that are deployed from repositories or registries need: --build-arg PACKAGES="git openssh-client npm"
ARG PACKAGES=
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates curl libssl3 libstdc++6 tzdata $PACKAGES && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY --from=build /app .
COPY deploy/image/prepare.sh deploy/kubernetes/probe.sh ./
RUN sh prepare.sh
# The user is a number, so that Kubernetes can tell that it is not root. It writes only to the volume and to /tmp.
USER 1900:1900
ENV ROOTPATH=/var/lib/harper
ENV HARPER_DEFAULT_CONFIG='{"logging": {"stdStreams": true}}'
VOLUME /var/lib/harper
EXPOSE 9925 9926 9933 1883 5432
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s CMD ["sh", "/app/probe.sh", "/health"]
ENTRYPOINT ["harper"]
