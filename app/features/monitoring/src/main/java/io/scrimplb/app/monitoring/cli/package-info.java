/** The commands {@code status}, {@code certs}, {@code logs} and {@code doctor}. */
@NullMarked
package io.scrimplb.app.monitoring.cli;

import org.jspecify.annotations.NullMarked;
