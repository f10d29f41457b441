/**
 * Manages the certificates that a load balancer presents to clients.
 *
 * <p>{@link CertificateRegistry} collects certificates from all sources and notifies the proxy of changes. {@link
 * CertificateFileWatcher} loads the configured PEM files and detects when they are replaced. The {@code acme} module
 * supplies automatically ordered certificates. A self-signed certificate is generated as a fallback. This package is
 * independent of the cluster and of the proxy's internals.
 */
@NullMarked
package io.scrimplb.app.platform.certificates;

import org.jspecify.annotations.NullMarked;
