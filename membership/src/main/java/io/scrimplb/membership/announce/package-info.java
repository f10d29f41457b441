/**
 * The protocol by which backends tell load balancers which applications they have. Start at {@link
 * io.scrimplb.membership.announce.AnnouncementExchange}.
 *
 * <p>A load balancer keeps asking each backend for its announcement until the backend answers. Load balancers also
 * relay announcements to each other, but a backend's own copy takes precedence. Apart from that, an older revision
 * never replaces a newer one. What a backend is allowed to announce comes from its certificate, never from its
 * messages.
 *
 * <p>This package has no I/O, no threads and no clock: the caller passes in the time and the messages.
 */
@NullMarked
package io.scrimplb.membership.announce;

import org.jspecify.annotations.NullMarked;
