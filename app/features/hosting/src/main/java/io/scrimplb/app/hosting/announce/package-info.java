/**
 * Announces the applications on this machine, on both load balancers and backends.
 *
 * <p>Each {@link io.scrimplb.app.hosting.announce.ApplicationSource} provides application definitions. {@link
 * io.scrimplb.app.hosting.announce.OfferedApplications} merges them into one announcement, and the {@link
 * io.scrimplb.app.hosting.announce.Announcer} sends it and reports the applications' health. {@link
 * io.scrimplb.app.hosting.announce.HostedApplications} connects these classes to the tunnels and to the ports for
 * directories and sockets.
 */
@NullMarked
package io.scrimplb.app.hosting.announce;

import org.jspecify.annotations.NullMarked;
