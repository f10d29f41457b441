/**
 * Announces the applications on this machine, on both load balancers and backends.
 *
 * <p>Each {@link io.scrimplb.app.agent.announce.ApplicationSource} provides application definitions. {@link
 * io.scrimplb.app.agent.announce.OfferedApplications} merges them into one announcement, and the {@link
 * io.scrimplb.app.agent.announce.Announcer} sends it and reports the applications' health. {@link
 * io.scrimplb.app.agent.announce.HostedApplications} connects these classes to the tunnels and to the ports for
 * directories and sockets.
 */
@NullMarked
package io.scrimplb.app.agent.announce;

import org.jspecify.annotations.NullMarked;
