/**
 * Replaces a running load balancer by a new process without losing a connection ({@code scrimp lb --replace}).
 *
 * <p>Both processes belong to the same user and use the same {@code state-dir}. The running one listens at the Unix socket {@code
 * handover/running} there. The new one connects and asks; the running one answers. Each message is a JSON object in one line.
 * Unknown fields are ignored, so that versions can differ.
 *
 * <pre>
 * new process                            running process
 * hello {protocol, version, pid}
 *                                        welcome {protocol, version, pid, ready, holds}
 * warms up; its end costs nothing
 * holds {}, if the welcome has offered it, until there are none
 *                                        holds {applications}
 * sockets {to}
 *                                        sockets {listeners, ticket-keys, applications}, and the descriptors to
 *                                        the Unix socket "to"
 * release {}
 *                                        leaves the cluster; closes the cluster port, the admin address and its files;
 *                                        goes on serving clients with its last routes
 *                                        released {}
 * starts, joins the cluster, and waits until it is ready and serves applications
 * ready {serves, to}
 *                                        stops reading UDP ports
 *                                        goodbye {udp-ports}, and the descriptors of UDP flows to "to"; closes its
 *                                        sockets and drains
 * reads the UDP ports
 * </pre>
 *
 * <p>Both listen with the same sockets, so connections that wait for one process are accepted by the other. The new one accepts
 * none before it says {@code ready}. UDP ports stand in {@code udp-listeners} and {@code udp-serves}, beside those of TCP.
 *
 * <p><b>Failures.</b> Whoever gives up says {@code abort {reason}} first. So the end of the connection without it means that the
 * other process has died.
 *
 * <ul>
 *   <li>The new process dies or gives up before {@code release}: the running one has changed nothing.
 *   <li>It does so between {@code release} and {@code ready}: the running one, which has served all the time, joins the cluster
 *       again and opens its admin address.
 *   <li>It says nothing for too long after {@code release}: the running one ends it, because it may hold the ports.
 *   <li>The running process dies: the new one starts as after any crash, and does not wait until it is ready. With the
 *       descriptors it also has the connections that wait.
 *   <li>The running process does not answer: the new one gives up, but not after {@code ready}. Then it keeps the connection open,
 *       so that the running process ends when it goes on.
 * </ul>
 *
 * <p><b>Versions.</b> {@code protocol} is {@value io.scrimplb.app.core.process.handover.HandoverConnection#PROTOCOL}. It changes only if a
 * process that follows the older text would do harm; the running process then refuses. Everything else that passes from one
 * process to the next is in the files of {@code state-dir}, as for a restart.
 *
 * <p><b>Strangers.</b> The directory has permissions 0700, and each process also compares the user of the other one with its own.
 */
@NullMarked
package io.scrimplb.app.core.process.handover;

import org.jspecify.annotations.NullMarked;
