/**
 * The protocol by which backends announce their applications to load balancers. The main class is {@link
 * io.scrimplb.membership.announce.AnnouncementExchange}.
 *
 * <p>A load balancer polls each backend until it gets an announcement. Load balancers also relay announcements to each
 * other. A direct announcement takes precedence over a relayed copy. Apart from that, the newest revision is used.
 *
 * <p>A backend's permissions come from its certificate, never from its messages.
 *
 * <p>This package uses no I/O, threads or clock. The caller supplies the time and the messages.
 */
@NullMarked
package io.scrimplb.membership.announce;

import org.jspecify.annotations.NullMarked;
