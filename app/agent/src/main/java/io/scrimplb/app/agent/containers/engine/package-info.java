/**
 * The API of Docker, which Podman has too: where its socket is, the client, and what it says of a container.
 */
@NullMarked
package io.scrimplb.app.agent.containers.engine;

import org.jspecify.annotations.NullMarked;
