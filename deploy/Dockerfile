# Bellwether's programs in an image. The context is a clone, which is compiled, or a folder with archives of tools/archive:
#     docker build -f deploy/Dockerfile -t bellwether .
#     docker build -f deploy/Dockerfile -t bellwether build/archives
# Each name includes its registry, because Buildah and Podman have no default one.
ARG BASE=docker.io/library/debian:12-slim
# The compiler is newer than Debian's, so it comes from conda-forge.
ARG BUILDER=docker.io/mambaorg/micromamba:2-debian12-slim

FROM $BUILDER AS build
USER root
COPY . /src
WORKDIR /src
# By default, the number of compilers follows the cores and the free memory.
ARG JOBS
RUN if [ -e tools/archive ]; then \
    tools/toolchain && tools/setup && apt-get install --yes --no-install-recommends dpkg-dev nasm && tools/archive .; fi
RUN arch=$(dpkg --print-architecture) && set -- bellwether-*-linux-"$arch".tar.gz \
    && if [ $# -ne 1 ] || [ ! -f "$1" ]; then echo "The context must be a clone, or have exactly one archive for $arch." >&2; exit 1; fi \
    && mkdir /unpacked && tar --extract --strip-components 1 --directory /unpacked --file "$1"

FROM $BASE
# The ids are fixed, because the files on existing volumes belong to them.
RUN groupadd --system --gid 999 bellwether && useradd --system --uid 999 --gid 999 --home-dir /data bellwether \
    && install -d -o bellwether -g bellwether /data \
    && apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl && rm -rf /var/lib/apt/lists/*
COPY --from=build /unpacked/bellwether* /usr/bin/
COPY --from=build /unpacked/LICENSE /unpacked/licences/* /usr/share/doc/bellwether/
# Kubernetes can check runAsNonRoot only for a numeric user.
USER 999:999
# This fails if the archive needs a newer glibc than the base has.
RUN bellwether-node --version
WORKDIR /data
VOLUME /data
EXPOSE 8001 8001/udp
# This node lives and answers, on the port of BELLWETHER_MYPORT or 8001. Whether there is a majority is no reason to restart it.
# A secured node answers this call without a login, too.
HEALTHCHECK --interval=10s --timeout=5s \
    CMD curl --fail --silent --show-error --noproxy '*' --max-time 4 "http://127.0.0.1:${BELLWETHER_MYPORT:-8001}/healthz" || exit 1
ENTRYPOINT ["bellwether-node"]
# There are no default arguments, so that variables alone can configure the node.
CMD []
