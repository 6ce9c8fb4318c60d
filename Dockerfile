# Builds the image from this clone. `docker build --target program --output dist .` writes only the Linux program.
ARG RUST_IMAGE=rust:1.100

FROM $RUST_IMAGE AS build
WORKDIR /src
COPY . .
# The files are those of the packaged image. Its only layer is the largest blob.
RUN --mount=type=cache,id=outcry-registry,target=/usr/local/cargo/registry,sharing=locked \
    --mount=type=cache,id=outcry-target,target=/src/target,sharing=locked \
    cargo xtask package image \
    && mkdir /archive /files \
    && tar -xf dist/outcry-*-image.tar -C /archive \
    && tar -xzf "$(ls -S /archive/blobs/sha256/* | head -n 1)" -C /files

FROM scratch AS program
COPY --from=build /files/outcry /

# A test compares these settings with those of the packaged image, which is built without an engine.
FROM scratch
COPY --from=build /files/ /
USER 65532:65532
ENV PATH=/ OUTCRY_DATA_DIRECTORY=/data OUTCRY_SERVER_DEMO_REMOTE=true
EXPOSE 8080/tcp
VOLUME /data
WORKDIR /data
HEALTHCHECK --interval=10s --timeout=5s CMD ["/outcry", "top", "--ready", "--url", "http://127.0.0.1:8080"]
ENTRYPOINT ["/outcry"]
CMD ["serve", "--demo"]
