/** The section {@code acme} of the configuration. */
@NullMarked
package io.scrimplb.app.acme.config;

import org.jspecify.annotations.NullMarked;
