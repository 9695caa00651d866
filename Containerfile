# SPDX-License-Identifier: Apache-2.0
# Builds scoutctl on any machine with podman or docker:
#   podman build -t scoutctl -f Containerfile .
#   podman run --rm scoutctl check --from samples/fleet
# The stage 'dev' is the development container. daemonset/Containerfile builds the image for a cluster.
ARG BASE=debian:12

FROM ${BASE} AS base
WORKDIR /virt-scout
COPY tools/lib/common.sh tools/lib/packages.sh tools/lib/

FROM base AS dev
ENV LANG=C.UTF-8
RUN bash -ec '. tools/lib/common.sh; . tools/lib/packages.sh; need_packages ca-certificates "${build_packages[@]}"'

FROM dev AS build
COPY . .
RUN bash -eo pipefail -c '. tools/lib/common.sh; . tools/lib/build.sh; \
    build release scoutctl -- -DBUILD_TESTING=OFF -DSCOUT_BENCH=OFF; strip build/release/bin/scoutctl*'

FROM base AS scoutctl
RUN bash -ec '. tools/lib/common.sh; . tools/lib/packages.sh; need_packages ca-certificates "${runtime_packages[@]}"; \
    apt-get clean; rm -r build tools /var/lib/apt/lists/*'
COPY --from=build /virt-scout/build/release/bin/scoutctl* /usr/local/bin/
COPY samples samples
ENTRYPOINT ["scoutctl"]
CMD ["--help"]
