/**
 * Replaces a running load balancer with a new process without losing connections ({@code scrimp lb --replace}).
 *
 * <p>Both processes run as the same user and share a {@code state-dir}. The running process listens on the Unix socket
 * {@code handover/running} in that directory. The new process connects and sends requests, and the running process
 * responds. Each message is a JSON object on one line. Unknown fields are ignored, so the processes can be of different
 * versions.
 *
 * <pre>
 * new process                            running process
 * hello {protocol, version, pid}
 *                                        welcome {protocol, version, pid, ready, holds}
 * warms up; can still exit without any effect
 * holds {}, if offered in the welcome; repeated until no application is held
 *                                        holds {applications}
 * sockets {to}
 *                                        sockets {listeners, ticket-keys, applications}; sends the descriptors to
 *                                        the Unix socket "to"
 * release {}
 *                                        leaves the cluster; closes the cluster port, the admin address and its files;
 *                                        continues serving clients with its last routes
 *                                        released {}
 * starts, joins the cluster, and waits until it is ready and serves applications
 * ready {serves, to}
 *                                        drains HTTP/3 briefly; stops reading UDP ports
 *                                        goodbye {udp-ports}; sends the descriptors of UDP flows to "to";
 *                                        closes its sockets and drains
 * reads the UDP ports
 * </pre>
 *
 * <p>Both processes share the listening sockets, so either can accept a pending connection. The new process accepts no
 * connections until it sends {@code ready}. UDP ports are listed in the fields {@code udp-listeners} and {@code
 * udp-serves}, alongside the corresponding TCP fields.
 *
 * <p><b>Sleeping applications.</b> While it drains, the old process may hold requests for a sleeping application. It
 * then connects to the handover socket, which now belongs to the new process, and sends {@code wake {member,
 * application}}. It repeats this until the answer, {@code wake {starting, endpoints}}, tells it where to send them.
 *
 * <p><b>Failures.</b> A process that abandons the handover first sends {@code abort {reason}}. If the connection closes
 * without this message, the other process has died.
 *
 * <ul>
 *   <li>If the new process dies or aborts before {@code release}, the running process has not changed anything yet.
 *   <li>If it dies or aborts between {@code release} and {@code ready}, the running process, which never stopped
 *       serving, rejoins the cluster and reopens its admin address.
 *   <li>If the new process is silent for too long after {@code release}, the running process terminates it, because it
 *       may be holding the ports.
 *   <li>If the running process dies, the new process starts as it would after any crash, without waiting to become
 *       ready. If it has received the descriptors, it also inherits the pending connections.
 *   <li>If the running process does not respond, the new process aborts, unless it has already sent {@code ready}. In
 *       that case it keeps the connection open, so that the running process exits when it resumes.
 * </ul>
 *
 * <p><b>Versions.</b> The value of {@code protocol} is {@value
 * io.scrimplb.app.platform.process.handover.HandoverConnection#PROTOCOL}. It changes only if a process that follows the
 * older protocol would cause harm; the running process then refuses the handover. All other state is transferred through
 * the files in {@code state-dir}, as in a restart.
 *
 * <p><b>Security.</b> The socket's directory has mode 0700, and each process also verifies that the other runs as the
 * same user.
 */
@NullMarked
package io.scrimplb.app.platform.process.handover;

import org.jspecify.annotations.NullMarked;
