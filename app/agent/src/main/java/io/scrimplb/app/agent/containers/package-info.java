/**
 * Turns the containers of Docker or Podman into applications.
 *
 * <p>{@link io.scrimplb.app.agent.containers.ContainerWatcher} follows the engine and tries ports. {@link
 * io.scrimplb.app.agent.containers.ContainerTable} decides what is announced, without I/O or a clock. {@link
 * io.scrimplb.app.agent.containers.ContainerLabels} reads the labels, and {@link io.scrimplb.app.agent.containers.ContainerNetworks} knows the ways to a
 * container.
 */
@NullMarked
package io.scrimplb.app.agent.containers;

import org.jspecify.annotations.NullMarked;
