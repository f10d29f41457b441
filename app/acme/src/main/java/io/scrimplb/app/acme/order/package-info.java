/**
 * Certificates from an ACME authority (RFC 8555), ordered once and shared by all load balancers of the cluster.
 *
 * <ul>
 *   <li>{@link WantedCertificates} decides which hosts get a certificate. Only hosts that applications claim at TLS
 *       listeners do; a client's connection never causes an order.
 *   <li>{@link RenewalSchedule} decides when a certificate is due, and {@link OrderLedger} when a failed order is tried
 *       again.
 *   <li>{@link CertificateOrders} starts the orders, on the oldest load balancer only. {@link AcmeOrder} is one of
 *       them. All load balancers answer its challenges ({@link ActiveChallenges}); for DNS-01, a {@link DnsSolver}
 *       creates the record.
 *   <li>{@link CertificateSharing} replicates the {@link CertificateTable}, which holds certificates, the account and the ledger.
 *   <li>{@link CertificateStore} keeps certificates in memory and on disk, {@link AcmeState} everything else.
 *   <li>{@link CertificatePublisher} hands the certificates to the proxy.
 * </ul>
 *
 * {@link AcmeService} connects these with the rest of the program. All state belongs to one thread, the event thread;
 * see {@link AcmeWorkers}.
 */
@NullMarked
package io.scrimplb.app.acme.order;

import org.jspecify.annotations.NullMarked;
