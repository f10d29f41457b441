/**
 * Applications that servers announce through the admin API, without a backend process. An announcement holds for the time
 * of its lease and is renewed by repeating it.
 *
 * <p>{@link io.scrimplb.app.routing.lease.LeaseService} has the thread and the connections to everything else. {@code LeaseTable}
 * knows which leases there are, {@code LeaseStorage} saves them and backs the replicated table, and {@code LeaseCodec} writes them
 * for the others and for the disk. What an application may have is decided in the registry, as for backends.
 */
@NullMarked
package io.scrimplb.app.routing.lease;

import org.jspecify.annotations.NullMarked;
