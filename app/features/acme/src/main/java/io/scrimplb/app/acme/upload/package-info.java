/**
 * Certificates that the operator uploads with their keys.
 *
 * <p>They are not part of the shared configuration, whose documents and history can be read through the API. The
 * {@link io.scrimplb.app.platform.certificates.CertificateRegistry} decides when other certificates take over.
 */
@NullMarked
package io.scrimplb.app.acme.upload;

import org.jspecify.annotations.NullMarked;
