/** Certificates from files, from an ACME CA and from the built-in CA. */
@NullMarked
package io.scrimplb.app.it.certificates;

import org.jspecify.annotations.NullMarked;
