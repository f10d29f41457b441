/**
 * Turns Docker or Podman containers into applications.
 *
 * <p>{@link io.scrimplb.app.hosting.containers.ContainerWatcher} watches the engine and probes ports. {@link
 * io.scrimplb.app.hosting.containers.ContainerTable} turns containers into definitions, without I/O or a clock. {@link
 * io.scrimplb.app.hosting.containers.ContainerLabels} parses the labels, and {@link
 * io.scrimplb.app.hosting.containers.ContainerNetworks} finds the addresses at which a container can be reached.
 */
@NullMarked
package io.scrimplb.app.hosting.containers;

import org.jspecify.annotations.NullMarked;
