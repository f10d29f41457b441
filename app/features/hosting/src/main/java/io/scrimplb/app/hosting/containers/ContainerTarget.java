package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.model.application.Application;

/** The port of a container on which an application listens. */
record ContainerTarget(String application, String container, int port, boolean udp) {
    static ContainerTarget of(Application definition, String container) {
        return new ContainerTarget(
                definition.name(),
                container,
                definition.applicationPort(),
                !definition.protocol().usesTcp());
    }
}
