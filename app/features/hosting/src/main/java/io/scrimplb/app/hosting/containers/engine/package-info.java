/**
 * A client for the Docker API, which Podman also implements. Includes socket discovery and the records that describe
 * containers and images.
 */
@NullMarked
package io.scrimplb.app.hosting.containers.engine;

import org.jspecify.annotations.NullMarked;
