# Bellwether's programs in an image: docker build -f deploy/Dockerfile -t bellwether .
FROM debian:12-slim AS build
COPY . /src
WORKDIR /src
# A compiler needs up to 2 GiB, and by default one runs on each core. With less memory, pass --build-arg JOBS=1.
ARG JOBS
RUN tools/setup && apt-get install --yes --no-install-recommends dpkg-dev nasm && tools/archive /archive \
    && mkdir /unpacked && tar --extract --strip-components 1 --directory /unpacked --file /archive/*.tar.gz

FROM debian:12-slim
COPY --from=build /unpacked/bellwether* /usr/bin/
COPY --from=build /unpacked/LICENSE /unpacked/licences/* /usr/share/doc/bellwether/
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --home-dir /data bellwether && install -d -o bellwether -g bellwether /data
USER bellwether
WORKDIR /data
VOLUME /data
EXPOSE 8001 8001/udp
# This node lives and answers, on the port of BELLWETHER_MYPORT or 8001. Whether there is a majority is no reason to restart it.
# A secured node answers this call without a login, too.
HEALTHCHECK --interval=10s --timeout=5s \
    CMD curl --fail --silent --show-error --noproxy '*' --max-time 4 "http://127.0.0.1:${BELLWETHER_MYPORT:-8001}/healthz" || exit 1
ENTRYPOINT ["bellwether-node"]
CMD ["--help"]
