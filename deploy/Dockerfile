# The image of a node. Build it at the root of the repository:
#
#     docker build --file deploy/Dockerfile --tag atolldb .
#
# With `--build-arg LEVELDB=rebuilt`, it has the LevelDB that large stores need (docs/operating.md#rebuild-leveldb).
ARG LEVELDB=prebuilt

FROM node:26-slim AS leveldb-prebuilt
WORKDIR /atoll
COPY package.json package-lock.json ./
RUN npm ci --omit=dev --ignore-scripts

FROM node:26-slim AS build
WORKDIR /atoll
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY tsconfig.json tsconfig.build.json ./
COPY src src
COPY cluster cluster
COPY bench bench
COPY .ci/build.mjs .ci/build.mjs
RUN npm run build -- --declaration false --sourceMap false && chmod +x dist/src/cli/main.js

# This image has the compiler, and the libraries of the slim one.
FROM node:26 AS leveldb-rebuilt
WORKDIR /atoll
COPY package.json ./
COPY --from=leveldb-prebuilt /atoll/node_modules node_modules
COPY --from=build /atoll/dist dist
RUN node dist/src/cli/main.js rebuild-leveldb

FROM leveldb-${LEVELDB} AS dependencies

FROM node:26-slim
WORKDIR /atoll
COPY package.json LICENSE ./
COPY --from=dependencies /atoll/node_modules node_modules
COPY --from=build /atoll/dist dist
COPY deploy/health-check.mjs deploy/
# The addon may come from another image, so it has to load here.
RUN node --input-type=commonjs --eval 'require("level")'
RUN ln -s /atoll/dist/src/cli/main.js /usr/local/bin/atoll && install --directory --owner=1000 --group=1000 /data
# A restore from stdin unpacks the backup there, and nothing else may be writable.
ENV NODE_ENV=production \
    TMPDIR=/data \
    ATOLL_DATA=/data \
    ATOLL_LISTEN_CLIENT=0.0.0.0:7400 \
    ATOLL_LISTEN_PEER=0.0.0.0:7401 \
    ATOLL_LISTEN_ADMIN=0.0.0.0:7402
# The number lets Kubernetes see that this is not root.
USER 1000:1000
VOLUME /data
EXPOSE 7400 7401 7402
# It asks whether the process answers: a node that waits for its peers is well.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["node", "/atoll/deploy/health-check.mjs"]
ENTRYPOINT ["atoll"]
CMD ["start"]
