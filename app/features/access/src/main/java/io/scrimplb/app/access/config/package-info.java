/** The sections {@code logins}, {@code console} and {@code auto-ban} of the configuration. */
@NullMarked
package io.scrimplb.app.access.config;

import org.jspecify.annotations.NullMarked;
