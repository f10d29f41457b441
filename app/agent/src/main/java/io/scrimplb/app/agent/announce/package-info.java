/**
 * What a process does for the applications of its machine, in both roles.
 *
 * <p>Each {@link io.scrimplb.app.agent.announce.ApplicationSource} hands over applications. {@link
 * io.scrimplb.app.agent.announce.OfferedApplications} merges them into one announcement, and the {@link
 * io.scrimplb.app.agent.announce.Announcer} sends it and reports how they are doing. {@link io.scrimplb.app.agent.announce.HostedApplications} puts
 * these together with the tunnels and the ports for directories and sockets.
 */
@NullMarked
package io.scrimplb.app.agent.announce;

import org.jspecify.annotations.NullMarked;
